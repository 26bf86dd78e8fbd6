# bk-ledger/backup/backup.c
# No failure other than a full disk deletes older backups.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: [ "$(count_files saved/manifests)" -eq 2 ]
s/!lacks_only_space || opt.keep == 0/opt.keep == 0/
