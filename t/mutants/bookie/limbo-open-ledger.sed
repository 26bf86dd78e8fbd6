# bk-bookied/cluster/limbo/limbo_repair.c
# An open ledger stays in limbo.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a ledger leaves limbo only if it is closed and complete
# expect: an open ledger stays
/^examine_ledger(/,/^}/s/&& m\.state == BK_LEDGER_CLOSED//
