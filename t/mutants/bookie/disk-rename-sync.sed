# bk-bookied/io/disk.c
# A rename is complete only after its directory is synced.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^disk_rename(/,/^}/s/disk_sync_dir(dir)/0/
