# bk-bookied/journal/replay.c
# A segment without a valid header is damaged, not empty.
# test: t/unit/bookie/journal/replay_rules.c
# case: a segment with two corrupt headers is damage
# expect: the journal is refused
/^replay_segment(/,/^}/s/s->state == SEGMENT_EMPTY/s->state != SEGMENT_USED/
