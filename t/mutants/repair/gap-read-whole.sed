# bk-ledger/repair/check/held_entries.c
# A gap on a bookie without a list is only sampled if its ids are too many to read.
# test: t/unit/client/repair/huge_gaps.c
# case: a single entry in a long gap is kept without lists
# expect: only the gaps are lost
s/held_gap_is_endless(gap, range)/gap >= HELD_GAP_LONG/
