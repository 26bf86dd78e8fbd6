# bk-ledger/cluster/destroy.c
# A cluster is not destroyed while a hub is running.
# test: t/unit/client/repair/removal_rules.c
# case: a cluster with a running hub is not destroyed
# expect: the ledger is kept
s/hubs.nchildren > 0/false/
