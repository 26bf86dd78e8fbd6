# bk-ledger/bookies/bookie.c
# Changing a bookie's mode needs the right admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: bookie --read-only
s/BK_INTENT_ADMINISTER/BK_INTENT_MANAGE/
