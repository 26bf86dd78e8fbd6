# lib/quorum/quorum.c
# An entry is absent only when the other replicas cannot form an ack quorum.
# test: t/unit/base/quorum.c
# case: recovery verdicts follow from the response counts
# expect: 3/3/2: one missing replica decides nothing
s/q->write_quorum - q->ack_quorum + 1)/q->write_quorum - q->ack_quorum)/
