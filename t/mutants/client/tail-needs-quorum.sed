# lib/client/ledger/reader/reader_tail.c
# A reader confirms a dead writer's entry only if an ack quorum returns it.
# test: t/unit/client/ledger/reader_tail.c
# case: an entry that only one bookie stores is not confirmed
# expect: only safe entries are confirmed
s/v->present >= c->reader->quorum.ack_quorum/& - 1/
