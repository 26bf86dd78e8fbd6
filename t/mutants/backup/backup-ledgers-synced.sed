# bk-ledger/backup/manifest.c
# A manifest gets its name only after the names of its files are synced.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: run -74 failing fsync EIO saved/ledgers bk-ledger backup --keep 1 saved
s/directory_sync(out->file.dir, LEDGERS_DIR)/BK_OK/
