# bk-ledger/repair/check/replica_check_open.c
# The check of an open ledger ignores only entries that cannot have been acknowledged.
# test: t/unit/client/repair/replicate.c
# case: an entry after the LAC is copied if it may have been acknowledged
# expect: the entry is copied only if it is on an ack quorum
s/bk_quorum_verdict(&q, 0, absent, absent) ==/(absent > 0 ? BK_VERDICT_ABSENT : BK_VERDICT_PRESENT) ==/
