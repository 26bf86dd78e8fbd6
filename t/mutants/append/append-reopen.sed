# bk-bookied/bk-gate/rules/ledgers.c
# A ledger's state only advances.
# test: t/system/bk-gate/rules.bats
# case: a recovery cannot be undone
# expect: expected EACCESS for 'set
/^check_change(/,/^}/s/w->asked\.state < w->stored\.state/false/
