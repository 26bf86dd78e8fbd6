# bk-ledger/cluster/destroy.c
# A cluster is not destroyed while a bookie is running.
# test: t/unit/client/repair/removal_rules.c
# case: a cluster with a running bookie is not destroyed
# expect: the ledger is kept
s/bk_registry_count(s->registry) > 0/false/
