# bk-ledger/cluster/destroy.c
# A cluster is destroyed only if --id names it.
# test: t/unit/client/repair/removal_rules.c
# case: destroy needs the cluster's id
# expect: the ledger is kept
s/if (!matches)/if (false)/
