# bk-bookied/server/ledger_name.c
# A right with a pattern does not cover a ledger without metadata.
# test: t/unit/bookie/server/ledger_name.c
# case: the absence of a ledger is not cached
# expect: a nonexistent ledger is ENOLEDGER
/^read_after_transaction(/,/^}/s/? BK_ENOLEDGER/? BK_OK/
