# bk-bookied/server/ledger_name.c
# A lookup of a ledger's log follows a sync with the metadata store.
# test: t/unit/bookie/server/ledger_name.c
# case: a lookup syncs with the metadata store
# expect: it has sent a sync
/^look_up(/,/^}/s/bk_meta_sync(n->tree->meta, n->tree->root, bk_meta_ignore, NULL);//
