# bk-bookied/cluster/limbo/limbo_repair.c
# A bookie withdraws a mark that a repair has overtaken.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a bookie withdraws its mark only if a repair has overtaken it
# expect: the repaired ledger has no mark
s/if (is_only_ours && /if (false \&\& is_only_ours \&\& /
