# bk-bookied/files/marks.c
# The list of recompressed logs is synced before it gets its name.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
s/disk_sync(fd) == 0/true/
