# bk-read/print/checkpoint.c
# A cursor never passes entries that are still in the pipe.
# test: t/system/bk-read/read-gaps.bats
# case: a cursor stays before the entries that a waiting parent has not read
# expect: seq 2 5
s/^	prune(c, consumed);/	prune(c, output_written(c->out));/
