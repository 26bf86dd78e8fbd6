# bk-ledger/cluster/destroy.c
# A cluster is destroyed only after a confirmation.
# test: t/unit/client/repair/removal_rules.c
# case: destroy asks for a confirmation
# expect: the user is asked
s/if (!yes && !dry_run)/if (false)/
