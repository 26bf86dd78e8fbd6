# bk-bookied/server/ledger_name.c
# Only a transaction proves that a ledger does not exist.
# test: t/unit/bookie/server/ledger_name.c
# case: a ledger is found although the store lags after a sync
# expect: the lagging store yields the ledger
s/if ((status = read_ledger(s)) == BK_ENOLEDGER)/if ((status = read_ledger(s)) == BK_EEXIST)/
