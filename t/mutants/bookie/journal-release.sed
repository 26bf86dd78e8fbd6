# bk-bookied/journal/journal_space.c
# A segment is released only after its records are flushed.
# test: t/unit/bookie/journal/journal.c
# case: records are replayed across many segments
# expect: every record is replayed
/^journal_release_segments(/,/^}/s/s->last <= safe/s->last <= j->reported/
