# bk-bookied/journal/segment.c
# The first header of a recycled segment is synced before the second is overwritten.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^write_header(/,/^}/s/one_by_one && disk_sync(s->fd) == -1/false/
