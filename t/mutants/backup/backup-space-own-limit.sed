# bk-ledger/backup/bookie_disk.c
# A backup respects the bookie's own --disk-full.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup leaves space for the metadata store and the bookies on its disk
# expect: with_free 100030
s/limit = (int)info->disk_full;/(void)0;/
