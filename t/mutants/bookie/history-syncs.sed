# bk-bookied/cluster/history/history.c
# A check for a restore follows a sync with the metadata store.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection syncs with the metadata store before it reads
# expect: the check for a restore syncs
/^check(/,/^}/s/bk_node_sync(tree->meta, tree->root)/BK_OK/
