# lib/meta/ledger/id_counter.c
# A read of the ledger id counter follows a sync with the metadata store.
# test: t/unit/meta/stale_reads.c
# case: reading the id counter syncs with the metadata store
# expect: its first request is a sync
/^raise_to(/,/^}/s/bk_node_sync(tree->meta, tree->root)/BK_OK/
