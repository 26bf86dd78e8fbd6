# bk-ledger/cluster/load.c
# The writers of a deleted log stay fenced when a dump restores it.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: the epoch has gone back
s/if (c.epoch < n->old.epoch)/if (false)/
