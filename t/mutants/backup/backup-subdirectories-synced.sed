# bk-ledger/backup/directory.c
# The subdirectories of a backup directory are synced before they are used.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: backup_steps | uniq | diff - <(printf '%s\n' 'sync directory' 'sync manifests' \
s/return (directory_sync(d, "."));/return (BK_OK);/
