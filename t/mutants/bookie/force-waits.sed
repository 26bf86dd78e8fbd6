# bk-bookied/server/request.c
# A force request is answered only after the ledger's changes are synced.
# test: t/unit/bookie/server/bookie_waits.c
# case: a force request waits for the journal sync
# expect: nothing is sent before the sync
/^force_ledger(/,/^}/s/BK_OK, position/BK_OK, 0/
