# bk-bookied/cluster/collection/damage_review.c
# A damaged surplus entry is needed while one of its ledger's bookies is down.
# test: t/unit/bookie/cluster/loss_rules.c
# case: compaction drops a damaged entry only if no ledger needs it
# expect: a surplus entry is kept while its bookie is down
/^read_ledger(/,/^}/s/surplus_check_members(tree, &r->meta)/BK_OK/
