# bk-bookied/jobs/usage.c
# A preserved log is neither removed nor compacted.
# test: t/unit/bookie/store/sync_order.c
# case: a start that adopts or rebuilds files syncs each change in time
# expect: the compaction keeps the damaged log
/^list_logs(/,/^}/s/!list\[i\]\.is_preserved/true/
