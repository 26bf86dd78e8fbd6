# bk-ledger/backup/restore_marker.c
# A restore checks the bookies before it locks out the writers.
# test: t/system/bk-ledger/backup-target.bats
# case: a restore changes nothing if a bookie that it needs is read-only
# expect: cannot restore: 
s/restore_check_capacity(r)/BK_OK/
