# bk-bookied/bk-gate/rules/evidence.c
# A ledger's highest time covers its entries.
# test: t/system/bk-gate/rules.bats
# case: forged times in a parking note hide no entry
# expect: the log shows
/^rules_correct_times(/,/^}/s/MAX(t->max_ms, s\.times\.max_ms)/t->max_ms/
