# bk-bookied/io/manifest.c
# A segment's record in the manifest is synced before the segment is used.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^manifest_put(/,/^}/s/manifest_sync(m)/0/
