# bk-ledger/backup/backup.c
# On a full disk, only an explicit --keep deletes older backups first.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: [ "$(count_files saved/manifests)" -eq 2 ]
s/!lacks_only_space || opt.keep == 0/!lacks_only_space/
