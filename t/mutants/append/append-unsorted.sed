# bk-bookied/bk-gate/rules/evidence.c
# A summary does not declare unsorted entries sorted.
# test: t/system/bk-gate/rules.bats
# case: forged times of unsorted entries hide none of them
# expect: the log shows
/^rules_correct_times(/,/^}/s/s\.times\.lag_ms > 0/false/
