# bk-bookied/store/maintenance/store_compact.c
# An empty memtable is renumbered to follow a compaction's output.
# test: t/unit/bookie/jobs/compact_number.c
# case: a compaction's output sorts between the logs and the memtables
# expect: the output precedes the active memtable
s/memtable_renumber(s->active, s->next_log++);/(void)0;/
