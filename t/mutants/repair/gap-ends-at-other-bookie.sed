# bk-ledger/repair/copy/fragment_copy_gap.c
# A repair gives up a gap only as far as the next entry that the search has found.
# test: t/unit/client/repair/huge_gaps.c
# case: entries after a gap are kept if only another bookie has them
# expect: only the gaps are lost
s/if (copy_is_other_source(p, &p->search.copies\[i\]))/if (false)/
