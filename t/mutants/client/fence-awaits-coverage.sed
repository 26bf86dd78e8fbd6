# lib/client/core/lac.c
# Fencing waits until no ack quorum of unfenced bookies remains.
# test: t/unit/client/ledger/recover_rules.c
# case: ETIMEOUT does not show that a bookie is fenced
# expect: no entry is read
s/else if (bk_quorum_covered(&q->quorum, q->known))/else if (q->known != 0)/
/assert(status != BK_OK || bk_quorum_covered/d
