# bk-bookied/store/store_read.c
# A bookie that may have lost a ledger does not report it as absent.
# test: t/unit/bookie/store/store_manifest.c
# case: an old journal record does not end a newer limbo
# expect: the flushed limbo survives that replay
/^from_ledger(/,/^}/s/l == NULL && store_in_limbo(s, ledger_id, l)/false/
