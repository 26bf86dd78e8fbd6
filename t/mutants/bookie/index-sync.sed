# bk-bookied/files/index_write.c
# An index file is synced before it gets its name.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
s/disk_sync(w->fd) == -1/false/
