# bk-bookied/bk-gate/rules/ledgers.c
# A peer deletes no ledger that a log lists.
# test: t/system/bk-gate/rules.bats
# case: only a ledger that no log lists can be deleted
# expect: expected EACCESS for 'delete
/^find_listed(/,/^}/s/BK_EEXIST/BK_OK/
