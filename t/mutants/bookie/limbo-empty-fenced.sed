# bk-bookied/cluster/limbo/limbo_repair.c
# An empty ledger is fenced when it leaves limbo.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a ledger leaves limbo only if it is closed and complete
# expect: an empty ledger is fenced
/^end_limbo(/,/^}/s/m->last_entry < 0 &&/false \&\&/
