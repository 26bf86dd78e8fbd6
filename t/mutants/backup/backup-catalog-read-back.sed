# bk-ledger/backup/backup.c
# A backup counts only if a restore can read its catalog.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: a manifest that a restore cannot read does not count as a backup
# expect: run -74 strace
s/&b->is_complete)) != BK_OK)/\&b->is_complete)) == BK_ENOMEM)/
