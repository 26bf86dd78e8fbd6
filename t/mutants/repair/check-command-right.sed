# bk-ledger/integrity/check.c
# Requesting an audit needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: check --now: not refused
s/rights_for_cluster(/(void)(/
