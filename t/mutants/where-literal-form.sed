# bk-read/fields/value_survey.c
# A value that looks like a pattern causes no warning if the sample has such values.
# test: t/system/bk-read/read-conditions.bats
# case: an alert that finds nothing stays quiet
# expect: compares literal text
s/f->suspected = 0;/(void)f;/
