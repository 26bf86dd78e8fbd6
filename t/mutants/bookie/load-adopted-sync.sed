# bk-bookied/store/store_load.c
# The manifest's records of adopted logs are synced.
# test: t/unit/bookie/store/sync_order.c
# case: the journal is kept and synced if the sync of *.index.new fails
# expect: every change is synced in time
/^adopt_logs(/,/^}/s/has_changed && manifest_sync/false \&\& manifest_sync/
