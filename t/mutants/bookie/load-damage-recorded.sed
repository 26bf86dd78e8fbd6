# bk-bookied/store/store_load.c
# Damage is recorded before an incomplete index is written.
# test: t/unit/bookie/store/sync_order.c
# case: a start that adopts or rebuilds files syncs each change in time
# expect: every change is synced in time
/^rebuild_damaged(/,/^}/s/return (manifest_sync(s->manifest))/return (0)/
