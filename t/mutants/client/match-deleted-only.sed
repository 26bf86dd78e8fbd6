# bk-read/read/reading.c
# A gap in a log of --match is reported unless the whole log was deleted.
# test: t/system/bk-read/read-merge.bats
# case: a log of --match that is deleted meanwhile is no error, but a truncation is
# expect: last 1
s/now.chain.state == BK_CHAIN_DELETED/true/
