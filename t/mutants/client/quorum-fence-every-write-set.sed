# lib/quorum/quorum.c
# Fencing must cover every write set of a striped ledger.
# test: t/unit/base/quorum.c
# case: coverage and striping match a brute-force search
# expect: a set covers exactly if no ack quorum avoids it
s/bk_quorum_write_set(q, i) & ~known/bk_quorum_write_set(q, 0) \& ~known/
