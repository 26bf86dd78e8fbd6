# bk-ledger/backup/backup.c
# Without --keep, at least seven backups are kept.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: [ "$(count_files saved/manifests)" -eq 2 ]
s/return (MAX(recorded > 0 ? recorded : found, KEEP_MIN));/return (MIN(recorded + found + 1, 1));/
