# bk-ledger/backup/restore_target.c
# A restore does not begin while a bookie has other entries under the backup's ids.
# test: t/system/bk-ledger/backup-restore.bats
# case: a cluster that is in use is refused, until it has been emptied
# expect: run -73 bk-ledger restore saved
s/status = refuse_remains(r, .*/;/
