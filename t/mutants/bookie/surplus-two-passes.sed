# bk-bookied/cluster/collection/gc.c
# A surplus copy is freed only if two passes find it surplus.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: one pass keeps a surplus copy
/^remove_surplus(/,/^}/s/ids_find(&g->surplus, p->surplus\.id\[i\]) == NULL/false/
