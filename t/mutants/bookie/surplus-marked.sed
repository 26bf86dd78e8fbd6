# bk-bookied/cluster/collection/surplus.c
# A surplus copy of an under-replicated ledger is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: an under-replicated ledger is kept
/^check_unneeded(/,/^}/s/status != BK_ENONODE/false/
