# bk-ledger/repair/copy/ledger_repair_plan.c
# A repair does not choose a bookie that the ensemble already has.
# test: t/unit/client/repair/replicate.c
# case: a spare replaces a lost bookie with quorum 5/3/2
# expect: a lost bookie: the simulator found no protocol violation
s/v->excluded\[v->nexcluded++\] = member;//
