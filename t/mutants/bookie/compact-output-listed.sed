# bk-bookied/store/maintenance/store_compact.c
# Compaction removes its inputs only after the manifest lists its output.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: the manifest lists the compacted logs
/^commit_output(/,/^}/s/store_commit_log(s, &r->index, r->log_bytes) == -1/false/
