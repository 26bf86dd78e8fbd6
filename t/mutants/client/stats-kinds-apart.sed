# bk-read/print/stats.c
# --stats never sums a bare number with a duration.
# test: t/system/bk-read/read-stats.bats
# case: durations count as seconds, and only the more frequent kind is summarized
# expect: want '3 6 1 2 2 3 3 3'
s/kind == AMOUNT_DURATION ? &s->rows/kind != AMOUNT_NONE ? \&s->rows/
