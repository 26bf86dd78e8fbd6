# bk-ledger/cluster/cluster.c
# Changing or destroying a cluster needs the right admin.
# test: t/system/bk-ledger/guards.bats
# case: a peer that may only read can neither delete nor fence
# expect: cluster set lost-delay=1h: not refused
s/BK_INTENT_ADMINISTER/BK_INTENT_MANAGE/
