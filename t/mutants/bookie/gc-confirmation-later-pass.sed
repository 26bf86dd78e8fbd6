# bk-bookied/cluster/collection/gc.c
# A confirmation applies only to passes that start after its request.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a confirmation applies only to the passes that it requests
# expect: the ledger is kept
s/g->is_confirmed && g->npasses > 0/g->is_confirmed/
