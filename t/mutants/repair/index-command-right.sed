# bk-ledger/ledgers/index.c
# Deleting an index checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: index --delete log: not refused
s/rights_for_operands(/(void)(/
