# bk-ledger/backup/backup.c
# A backup that lacks space on the cluster's disk removes its files.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: count_files saved/ledgers
s/directory_is_shared(dir)/false/
