# bk-ledger/backup/manifest.c
# Older backups are deleted only after the new manifest's name is synced.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: backup_steps | uniq | diff - <(printf '%s\n' 'sync directory' 'sync manifests' \
s/directory_sync(out->file.dir, MANIFESTS_DIR)/BK_OK/
