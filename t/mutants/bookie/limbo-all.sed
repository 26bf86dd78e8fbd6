# bk-bookied/store/store_limbo.c
# After an unknown loss, every ledger counts as in limbo.
# test: t/unit/bookie/store/store_manifest.c
# case: an old journal record does not end a newer limbo
# expect: the flushed limbo survives that replay
/^store_in_limbo(/,/^}/s/s->limbo_all ||//
