# bk-bookied/io/manifest.c
# The manifest durably drops a file before the file is deleted.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^manifest_remove(/,/^}/s/|| sync_file(m) == -1//
