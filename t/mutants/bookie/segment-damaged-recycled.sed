# bk-bookied/journal/spares.c
# A damaged segment is never recycled.
# test: t/unit/bookie/journal/replay_rules.c
# case: accepted damage is recorded, and its segment is set aside
# expect: the file is kept
/^recycle_or_remove(/,/^}/s/!s->is_damaged &&//
