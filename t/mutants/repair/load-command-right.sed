# bk-ledger/cluster/load.c
# Loading a dump needs the right admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: load: not refused
s/rights_for_cluster(/(void)(/
