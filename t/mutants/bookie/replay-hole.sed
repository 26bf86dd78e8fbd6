# bk-bookied/journal/replay.c
# An invalid batch before a valid one is damage, not the end of the journal.
# test: t/unit/bookie/journal/replay_rules.c
# case: a corrupt batch header before a valid batch is damage
# expect: the journal is refused
/^skip_invalid(/,/^}/s/find_next_batch(r, s, &next)/false/
