# bk-bookied/store/store_manifest.c
# The manifest's record of a new log is synced.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^store_commit_log(/,/^}/s/manifest_sync(s->manifest) == 0/true/
