# bk-bookied/cluster/limbo/limbo_repair.c
# A freed surplus copy stays in limbo.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a ledger leaves limbo only if it is closed and complete
# expect: a freed surplus copy stays
/^examine_ledger(/,/^}/s/!is_discarded(c, id, &m)/true/
