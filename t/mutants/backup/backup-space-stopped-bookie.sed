# bk-ledger/backup/bookie_disk.c
# A backup also leaves space for a bookie that is down.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup leaves space for the metadata store and the bookies on its disk
# expect: with_free 40000
s/status = check_cookie(search, id, &is_shared);/(void)check_cookie;/
