# lib/client/ledger/writer/writer_close.c
# A writer that has looked dead does not close its ledger before its pending entries.
# test: t/unit/client/log/abandoned_log.c
# case: a writer that has looked dead leaves its end to a recovery
# expect: the ledger has the right state
s/bk_meta_session(tree->meta) != w->pending_session/false/
