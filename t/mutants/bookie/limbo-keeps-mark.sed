# bk-bookied/cluster/limbo/limbo_repair.c
# A bookie withdraws its mark only if it has all entries of the ledger.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a bookie withdraws its mark only if a repair has overtaken it
# expect: the incomplete ledger keeps its mark
/^withdraw_stale_mark(/,/^}/s/examine_ledger(s, id)) == BK_OK/examine_ledger(s, id)) != BK_ECANCELED/
