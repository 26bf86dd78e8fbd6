# bk-bookied/cluster/collection/gc.c
# A ledger that a named log or a hub lists is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a hub's ledger is kept
/^remove_absent(/,/^}/s/if (p->is_in_use\[i\])/if (false)/
