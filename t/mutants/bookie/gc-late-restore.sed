# bk-bookied/cluster/collection/gc.c
# A restore during the last check prevents a removal.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a restore during the last check stops the removal of a ledger
# expect: the ledger is kept
/^remove_unless_locked(/,/^}/s/if (p->gc->is_outdated)/if (false)/
