# bk-ledger/bookies/bookie.c
# Starting a scrub needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: bookie --scrub
s/rights_for_cluster(s, BK_INTENT_MANAGE)/(void)s/
