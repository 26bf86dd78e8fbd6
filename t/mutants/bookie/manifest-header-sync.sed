# bk-bookied/io/manifest.c
# The manifest's generation and limbo flag are synced.
# test: t/unit/bookie/store/sync_order.c
# case: adds, flushes and compactions sync each change in time
# expect: every change is synced in time
/^write_header(/,/^}/s/sync_file(m)/0/
