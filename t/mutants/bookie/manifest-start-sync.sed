# bk-bookied/store/store_manifest.c
# A start syncs the manifest that a killed process has left.
# test: t/unit/bookie/store/sync_order.c
# case: the journal is kept and synced if the sync of *.log.new fails
# expect: the start first syncs the manifest
/^store_manifest_open(/,/^}/s/manifest_sync(s->manifest) == -1/false/
