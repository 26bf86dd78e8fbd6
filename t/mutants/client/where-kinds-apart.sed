# bk-read/fields/condition.c
# --where never compares a bare number with a duration.
# test: t/system/bk-read/read-stats.bats
# case: --where compares durations with each other, and never with a bare number
# expect: t>250ms: got
s/amount_parse(value, &amount) != c->limit.kind/amount_parse(value, \&amount) == AMOUNT_NONE/
