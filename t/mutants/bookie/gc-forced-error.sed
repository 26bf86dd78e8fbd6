# bk-bookied/cluster/collection/gc.c
# A failed read does not count as a forced deletion.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a used ledger is kept if its forced deletion cannot be read
# expect: the ledger is kept
s/} else if (next_step(p, status,/} else if (next_step(p, BK_OK,/
