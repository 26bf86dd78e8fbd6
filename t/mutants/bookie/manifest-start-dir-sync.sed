# bk-bookied/store/store_manifest.c
# A start syncs the directory that a killed process has left.
# test: t/unit/bookie/store/sync_order.c
# case: the journal is kept and synced if the sync of *.log.new fails
# expect: the start first syncs the data directory
/^store_manifest_open(/,/^}/s/disk_sync_dir(s->dirs\[0\]) == -1/false/
