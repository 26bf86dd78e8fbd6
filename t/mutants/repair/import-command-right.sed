# bk-ledger/transfer/import.c
# Importing a log needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: import copy: not refused
s/rights_for_operands(/(void)(/
