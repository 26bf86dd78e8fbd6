# bk-bookied/cluster/collection/gc.c
# A ledger whose metadata a restore may have lost is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a missing history node stops the removal of ledgers
# expect: the ledger is kept
/^note_looked_up(/,/^}/s/history_is_suspect(p->gc->history, v->id)/false/
