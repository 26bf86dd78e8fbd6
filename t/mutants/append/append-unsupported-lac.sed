# bk-bookied/bk-gate/rules/evidence.c
# A LAC counts only up to the last stored entry.
# test: t/system/bk-gate/rules.bats
# case: a ledger cannot end at a LAC that no stored entry supports
# expect: expected EACCESS for 'set
/^ask_all(/,/^}/s/end->confirmed > found\.last_stored/false/
