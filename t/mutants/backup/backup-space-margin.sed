# bk-ledger/backup/directory.c
# A backup leaves a margin below the bookie's limit.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup leaves space for the metadata store and the bookies on its disk
# expect: with_free 100030
s/used + margin > /used > /
