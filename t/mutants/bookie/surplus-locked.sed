# bk-bookied/cluster/collection/surplus.c
# A surplus copy is freed only under the ledger's repair lock.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept while a repair has its lock
# expect: the copy is kept
/^surplus_free(/,/^}/s/bk_underrep_lock(c->tree, ledger_id, c->bookie_id)/BK_OK/
