# bk-ledger/cluster/destroy.c
# A dry run of destroy deletes nothing.
# test: t/unit/client/repair/removal_rules.c
# case: a dry run destroys nothing
# expect: the ledger is kept
s/if (!dry_run && (status/if ((status/
