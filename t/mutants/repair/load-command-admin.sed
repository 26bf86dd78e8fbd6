# bk-ledger/cluster/load.c
# The right add does not suffice to load a dump.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: load: not refused
s/BK_INTENT_ADMINISTER/BK_INTENT_MANAGE/
