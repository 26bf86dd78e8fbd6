# lib/quorum/quorum.c
# An entry is acknowledged only when a whole ack quorum has stored it.
# test: t/unit/base/quorum.c
# case: coverage and striping match a brute-force search
# expect: a set covers exactly if no ack quorum avoids it
s/(positions) >= q->ack_quorum/(positions) >= q->ack_quorum - 1/
