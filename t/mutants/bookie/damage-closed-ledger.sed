# bk-bookied/cluster/collection/damage_review.c
# The damaged entries that the metadata assigns to this bookie are needed.
# test: t/unit/bookie/cluster/loss_rules.c
# case: compaction drops a damaged entry only if no ledger needs it
# expect: an assigned entry is kept
/^review_extent(/,/^}/s/add_needed(r, i, x, &needed);/(void)add_needed;/
