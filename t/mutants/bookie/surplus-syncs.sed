# bk-bookied/cluster/collection/surplus.c
# The last check of a surplus copy follows a sync with the metadata store.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept if a sync shows that it is listed again
# expect: the copy is kept
/^surplus_free(/,/^}/s/bk_node_sync(c->tree->meta, c->tree->root)/BK_OK/
