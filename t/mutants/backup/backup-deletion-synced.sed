# bk-ledger/backup/inventory.c
# The files of a backup are deleted only after the deletion of its manifest is synced.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: backup_steps | uniq | diff - <(printf '%s\n' 'sync directory' 'sync manifests' \
s/directory_sync(dir, MANIFESTS_DIR)/BK_OK/
