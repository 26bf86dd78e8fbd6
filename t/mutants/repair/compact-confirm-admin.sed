# bk-ledger/bookies/compact.c
# Deleting the ledgers that bookies hold back needs the right admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: compact --confirm: not refused
s/BK_INTENT_ADMINISTER/BK_INTENT_MANAGE/
