# bk-bookied/io/presence.c
# A restored file is synced before it gets its name.
# test: t/unit/bookie/store/sync_order.c
# case: a restored file is synced before it is renamed
# expect: every change is synced in time
/^install(/,/^}/s/disk_sync(created) == -1/false/
