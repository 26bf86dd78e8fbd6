# bk-ledger/cluster/load.c
# The dump of another cluster is not loaded into a cluster with bookies.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: prints_nothing bk-ledger list
s/if (status == BK_OK && has_bookies) {/if (false) {/
