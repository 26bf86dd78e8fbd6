# bk-bookied/cluster/collection/damage_review.c
# The damaged entries of an open ledger are needed.
# test: t/unit/bookie/cluster/loss_rules.c
# case: compaction drops a damaged entry only if no ledger needs it
# expect: an open ledger's entry is kept
/^review_extent(/,/^}/s/l\.known && !r->has_end/false/
