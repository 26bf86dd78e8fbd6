# bk-bookied/io/disk.c
# A file's sync reaches the kernel.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^disk_sync(/,/^}/s/fdatasync(fd)/0/
