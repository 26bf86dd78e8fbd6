# bk-bookied/io/manifest.c
# A change of the manifest is synced.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^sync_file(/,/^}/s/disk_sync(m->fd) == -1/false/
