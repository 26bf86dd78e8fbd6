# bk-ledger/backup/backup.c
# On a full disk, older backups are deleted only if the newest one is intact.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: bk-ledger restore -n --from saved/manifests/000001-* saved
s/^\t\/\* A damaged manifest that stays protects.*/\treturn (true);/
