# bk-ledger/cluster/destroy.c
# A cluster is not destroyed if its hubs cannot be listed.
# test: t/unit/client/repair/removal_rules.c
# case: a cluster whose hubs cannot be listed is not destroyed
# expect: the ledger is kept
s/if (status != BK_OK && status != BK_ENONODE)/if (false)/
