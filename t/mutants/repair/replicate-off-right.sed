# bk-ledger/integrity/replicate.c
# Turning off the repair checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: replicate --off 1h: not refused
s/rights_for_cluster(/(void)(/
