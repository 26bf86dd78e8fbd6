# bk-ledger/backup/batch_file.c
# A file of a backup gets its name only after it is synced.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: run -74 failing fdatasync EIO $manifest bk-ledger backup --keep 1 saved
s/(result = fdatasync(out->fd)) == 0/true/
