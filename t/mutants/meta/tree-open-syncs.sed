# lib/meta/ledger/ledger_cluster.c
# Opening a cluster syncs with the metadata store.
# test: t/unit/meta/stale_reads.c
# case: opening a cluster syncs with the metadata store
# expect: its first request is a sync
/^bk_tree_open(/,/^}/s/bk_node_begin_sync(tree->meta, tree->root)/NULL/
/^bk_tree_open(/,/^}/s/bk_node_end(tree->meta, sync)/BK_OK/
