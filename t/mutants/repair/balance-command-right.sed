# bk-ledger/balance/balance.c
# Moving ledgers needs the rights add and read.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: balance: not refused
s/rights_for_cluster(/(void)(/
