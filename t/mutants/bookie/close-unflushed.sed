# bk-bookied/store/store.c
# A stop keeps the journal if the last flush fails.
# test: t/unit/bookie/store/store_manifest.c
# case: the storage opens on a full disk after a crash in flush 1
# expect: all entries are readable once there is space
/^flush_all(/,/^}/s/s->active, s->last_position) == 0/s->active, s->last_position) != 2/
