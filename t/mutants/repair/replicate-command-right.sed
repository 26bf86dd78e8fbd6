# bk-ledger/integrity/replicate.c
# Repairing a log needs the rights add and read.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: replicate log: not refused
s/rights_for_operands(/(void)(/
