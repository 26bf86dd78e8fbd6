# lib/meta/store/children.c
# A watched list of nodes follows a sync with the metadata store.
# test: t/unit/meta/stale_reads.c
# case: watching a list of nodes syncs with the metadata store
# expect: its first request is a sync
/^list(/,/^}/s/bk_meta_sync(c->meta, c->path, bk_meta_ignore, NULL);//
