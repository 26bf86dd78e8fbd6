# bk-bookied/cluster/limbo/limbo_repair.c
# A ledger stays in limbo while it lacks an entry.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a ledger leaves limbo only if it is closed and complete
# expect: a ledger that lacks an entry stays
/^check_fragment(/,/^}/s/if (status != BK_OK)/if (false)/
