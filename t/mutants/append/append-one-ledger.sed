# bk-bookied/bk-gate/rules/rules.c
# A transaction changes at most one ledger.
# test: t/system/bk-gate/rules.bats
# case: a transaction changes at most one ledger
# expect: expected EACCESS for 'commit
/^is_simple(/,/^}/s/ledgers <= 1/ledgers <= 2/
