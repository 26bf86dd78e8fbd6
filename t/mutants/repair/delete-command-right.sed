# bk-ledger/ledgers/delete.c
# Deleting a log needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: delete -y log: not refused
s/rights_for_operands(/(void)(/
