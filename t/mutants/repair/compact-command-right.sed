# bk-ledger/bookies/compact.c
# Starting a compaction checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: compact: not refused
s/rights_for_cluster(/(void)(/
