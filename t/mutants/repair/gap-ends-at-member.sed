# bk-ledger/repair/copy/fragment_copy_gap.c
# A repair gives up a gap only as far as the next entry that a member holds.
# test: t/unit/client/repair/huge_gaps.c
# case: a huge gap is probed without lists
# expect: only the gaps are lost
s/i < p->quorum->ensemble_size/i < 0/
