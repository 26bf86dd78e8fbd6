# bk-ledger/cluster/protect.c
# Protecting a cluster needs the right admin.
# test: t/unit/client/repair/password_rules.c
# case: protect checks the right admin before it changes anything
# expect: the check comes first
s/rights_for_cluster(/(void)(/
