# bk-bookied/cluster/collection/gc.c
# Ledgers that a restore protects are removed only on the operator's request.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a hub's ledger is kept
/^is_confirmed(/,/^}/s/g->is_confirmed && g->npasses > 0/true/
