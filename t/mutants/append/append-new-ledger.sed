# bk-bookied/bk-gate/rules/ledgers.c
# A new ledger is empty.
# test: t/system/bk-gate/rules.bats
# case: a new ledger is empty, and has the name of its own chain
# expect: expected EACCESS for 'create
/^check_creation(/,/^}/s/!is_valid_start(&w->asked)/(!is_valid_start(\&w->asked) \&\& false)/
