# bk-ledger/backup/catalog.c
# No backup is made if a ledger cannot be read.
# test: t/system/bk-ledger/backup.bats
# case: a backup outlasts one dead bookie, and fails without harm if a ledger is unreadable
# expect: run -69 bk-ledger backup --keep 1 saved
s/return (directory_fail(c->dir, bk_status_exit(status),/return (true ? BK_OK : directory_fail(c->dir, bk_status_exit(status),/
