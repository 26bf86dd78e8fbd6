# lib/api/logs/delete.c
# The library deletes a ledger only with the right add or admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: bk_delete_ledger(c, id)
s/bk_require_ledger(c->runtime, BK_INTENT_MANAGE, call->ledger)/0/
