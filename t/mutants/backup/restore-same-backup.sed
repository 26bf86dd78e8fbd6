# bk-ledger/backup/restore_marker.c
# Only the same backup continues an unfinished restore.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: run -73 bk-ledger restore --from saved/manifests/000001-* saved
s/if (r->has_all_ledgers ||/if (true ||/
