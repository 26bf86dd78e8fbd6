# bk-ledger/cluster/load.c
# A dry run of load restores no deleted log.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: the metadata has changed
s/if (status != BK_OK || opt.dry_run)/if (status != BK_OK)/
