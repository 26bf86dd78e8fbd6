# bk-bookied/journal/segment.c
# A damaged segment is set aside instead of deleted.
# test: t/unit/bookie/journal/segment_faults.c
# case: closing fails if a flushed segment cannot be emptied
# expect: the failure is reported
/^segment_remove(/,/^}/s/s->is_damaged ?/false ?/
