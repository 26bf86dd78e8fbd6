# bk-bookied/bk-gate/rules/evidence.c
# A ledger's lowest time covers its entries.
# test: t/system/bk-gate/rules.bats
# case: forged times of a close hide no entry
# expect: the log shows
/^rules_correct_times(/,/^}/s/MIN(t->min_ms, s\.times\.min_ms)/t->min_ms/
