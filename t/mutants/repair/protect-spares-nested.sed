# bk-ledger/cluster/protect.c
# Protect does not change a cluster that is stored inside this one.
# test: t/unit/client/repair/password_rules.c
# case: protect does not take over a nested cluster
# expect: the command fails
s/if (p->nested.n > 0)/if (false)/
