# bk-bookied/cluster/collection/gc.c
# A pass first has the metadata store verify itself.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes nothing if the metadata store is damaged
# expect: the ledger is kept
/^look_up(/,/^}/s/bk_node_verify(tree->meta)/BK_OK/
