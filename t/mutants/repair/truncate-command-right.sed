# bk-ledger/ledgers/truncate.c
# Truncating a log needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: truncate -y --count 1 log: not refused
s/rights_for_operands(/(void)(/
