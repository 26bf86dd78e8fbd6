# bk-bookied/store/maintenance/store_compact.c
# A compaction waits for the flush of an older memtable.
# test: t/unit/bookie/jobs/compact_number.c
# case: a compaction's output sorts between the logs and the memtables
# expect: the compaction waits for an older memtable
s/memtable_number(s->frozen) > number/true/
