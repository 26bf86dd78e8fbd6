# bk-bookied/bk-gate/rules/ledgers.c
# A ledger does not end after its last entry.
# test: t/system/bk-gate/rules.bats
# case: a ledger is closed only at its end
# expect: expected EACCESS for 'set
/^check_end(/,/^}/s/last_entry > end->possible/false/
