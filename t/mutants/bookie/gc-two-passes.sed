# bk-bookied/cluster/collection/gc.c
# A ledger is removed only if two passes find it deleted.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: one pass keeps a deleted ledger
/^remove_absent(/,/^}/s/ids_find(&p->gc->before, id) == NULL/false/
/^remove_unless_locked(/,/^}/s/assert(ids_find(&p->gc->before, ledger_id) != NULL);//
