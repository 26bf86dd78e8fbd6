# bk-ledger/backup/directory.c
# A backup does not change a directory that a restore is reading.
# test: t/system/bk-ledger/backup.bats
# case: a missing cluster, a locked directory and another cluster's directory are refused
# expect: run -75 flock -s saved/lock bk-ledger backup saved
s/(writes ? LOCK_EX : LOCK_SH)/LOCK_SH/
