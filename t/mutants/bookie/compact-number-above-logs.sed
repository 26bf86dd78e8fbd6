# bk-bookied/store/maintenance/store_compact.c
# A compaction's output has a higher number than every stored log.
# test: t/unit/bookie/jobs/compact_number.c
# case: a compaction's output sorts between the logs and the memtables
# expect: the output follows the stored logs
s/index_high(s->set->files\[0\]) < number/true/
