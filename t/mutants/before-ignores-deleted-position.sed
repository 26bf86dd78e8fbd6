# bk-read/select/before.c
# --before skips a log from which truncation may have deleted its position.
# test: t/system/bk-read/read-paging.bats
# case: --before repeats nothing after truncation has deleted its position
# expect: expected exit code 1
s/chain == nullptr || chain->first == 0/chain == nullptr || chain->first < 99/
