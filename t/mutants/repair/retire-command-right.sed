# bk-ledger/bookies/bookie.c
# Retiring a bookie checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: bookie --retire
s/rights_for_cluster(/(void)(/
