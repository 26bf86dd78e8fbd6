# bk-bookied/store/maintenance/store_compact.c
# A compaction flushes the active memtable first.
# test: t/unit/bookie/jobs/compact_number.c
# case: a compaction's output sorts between the logs and the memtables
# expect: the output precedes the active memtable
/^reserve_number/,/^}/s/store_freeze(s);/(void)s;/
