# lib/quorum/quorum.c
# A ledger is fenced only when the silent bookies cannot form an ack quorum.
# test: t/unit/base/quorum.c
# case: coverage and striping match a brute-force search
# expect: a set covers exactly if no ack quorum avoids it
s/(silent) >= q->ack_quorum/(silent) > q->ack_quorum/
