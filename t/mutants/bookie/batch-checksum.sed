# bk-bookied/journal/batch.c
# A journal record is replayed only if its checksum matches.
# test: t/unit/bookie/journal/replay_rules.c
# case: a corrupt record before a valid batch is damage
# expect: the journal is refused
/^verify_records(/,/^}/s/bk_be32_get(head) != crc32c(head + 4, covered, 0)/false/
