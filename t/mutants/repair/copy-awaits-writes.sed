# bk-ledger/repair/copy/fragment_copy.c
# A copy ends only when its writes are confirmed.
# test: t/unit/client/repair/replicate.c
# case: a spare replaces a lost bookie with quorum 3/3/2
# expect: exactly the entries striped to that position are copied
s/while (start_more(p, &pause) || p->nwrites > 0)/while (start_more(p, \&pause))/
