# bk-bookied/cluster/collection/surplus.c
# A copy that a repair is still writing is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept if a repair adds to it
# expect: the copy is kept
/^surplus_free(/,/^}/s/store_recovery_time(c->store, ledger_id) < since/true/
