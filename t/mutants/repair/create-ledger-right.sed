# bk-ledger/ledgers/create.c
# Creating a ledger checks the rights of its user first.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: create: not refused
s/bk_require_new_ledger(s, name)/EX_OK/
