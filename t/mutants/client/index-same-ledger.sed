# lib/client/index/index_format.c
# An index is not used for another ledger that has the same id.
# test: t/unit/client/log/word_index.c
# case: segments of any size hide no entry, and lost ones are built again
# expect: the index is not used for other ledgers
s/memcmp(&t->parts\[i\].source, source, sizeof(\*source)) == 0/t->parts[i].source.ledger_id == source->ledger_id/
