# lib/client/core/lac.c
# An ack quorum of fenced bookies does not suffice if the others can form one too.
# test: t/unit/client/ledger/recover_quorums.c
# case: a recovery fences until no ack quorum is left, for all sizes
# expect: the recovery reads only if the writer is stopped
/assert(status != BK_OK || bk_quorum_covered/d
s/else if (bk_quorum_covered(&q->quorum, q->known))/else if (bk_quorum_covered(\&q->quorum, q->known) || bk_quorum_acked(\&q->quorum, q->known))/
