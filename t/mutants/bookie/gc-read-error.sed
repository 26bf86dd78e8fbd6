# bk-bookied/cluster/collection/gc.c
# A ledger whose metadata cannot be fetched is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a ledger is kept if its metadata cannot be fetched
# expect: the ledger is kept
/^note_looked_up(/,/^}/s/v->status == BK_ENOLEDGER/v->status == BK_ENOLEDGER || v->status == BK_ESYS/
