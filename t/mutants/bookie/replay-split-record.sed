# bk-bookied/journal/replay.c
# Replay keeps every segment of a split record until the record is flushed.
# test: t/unit/bookie/journal/replay_rules.c
# case: a replayed split record keeps its segments until it is flushed
# expect: the record is replayed
/^replay_part(/,/^}/s/retain_segments(r->part_begins, s, number);//
