# bk-ledger/ledgers/create.c
# Creating a log needs the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: create other: not refused
s/bk_require_log_state(s, name)/EX_OK/
