# bk-read/print/checkpoint.c
# With --tally, a cursor moves only once the result is written.
# test: t/system/bk-read/read-tally.bats
# case: the cursor moves only once the result is written
# expect: cmp before cursor
s/run->o->tally ? NO_RESULT : 0/0/
