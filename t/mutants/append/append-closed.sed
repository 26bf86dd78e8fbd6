# bk-bookied/bk-gate/rules/ledgers.c
# A closed ledger keeps its last entry.
# test: t/system/bk-gate/rules.bats
# case: a closed ledger keeps its entries and its time of closing
# expect: expected EACCESS for 'set
/^change_closed(/,/^}/s/w->asked\.last_entry != w->next\.last_entry/false/
