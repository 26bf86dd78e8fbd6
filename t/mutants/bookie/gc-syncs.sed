# bk-bookied/cluster/collection/gc.c
# A pass syncs with the metadata store before it reads.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection syncs with the metadata store before it reads
# expect: the pass syncs
/^look_up(/,/^}/s/bk_node_sync(tree->meta, tree->root)/BK_OK/
