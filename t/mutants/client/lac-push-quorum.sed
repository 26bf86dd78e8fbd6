# lib/client/ledger/writer/writer_lac.c
# An idle writer repeats its LAC until an ack quorum has stored it.
# test: t/unit/client/ledger/writer_rules.c
# case: an explicit LAC is repeated until an ack quorum has it
# expect: it is sent again
s/w->lac_stored < w->pipeline.quorum.ack_quorum/w->lac_stored < 1/
