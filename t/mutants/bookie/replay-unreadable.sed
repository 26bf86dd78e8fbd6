# bk-bookied/journal/replay.c
# An unreadable block of the journal is damage.
# test: t/unit/bookie/journal/replay_rules.c
# case: an unreadable last batch is damage
# expect: the journal is refused
/^skip_invalid(/,/^}/s/if (r->window\.unreadable)/if (false)/
