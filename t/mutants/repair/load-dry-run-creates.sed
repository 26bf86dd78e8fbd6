# bk-ledger/cluster/load.c
# A dry run of load creates no node.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: the metadata has changed
s/else if (status == BK_ENONODE && !opt.dry_run)/else if (status == BK_ENONODE)/
