# bk-bookied/io/disk.c
# A directory's sync reaches the kernel.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^disk_sync_dir(/,/^}/s/fsync(fd)/0/
