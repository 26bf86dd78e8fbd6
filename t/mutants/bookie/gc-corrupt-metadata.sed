# bk-bookied/cluster/collection/gc.c
# A ledger with unreadable metadata is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a ledger with corrupt metadata is kept
/^note_looked_up(/,/^}/s/v->status == BK_ENOLEDGER/v->status != BK_OK/
