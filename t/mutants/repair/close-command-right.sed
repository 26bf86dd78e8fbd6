# bk-ledger/integrity/close.c
# Closing a log checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: close log: not refused
s/rights_for_operands(/(void)(/
s/bk_require_log_state(s, name)/EX_OK/
