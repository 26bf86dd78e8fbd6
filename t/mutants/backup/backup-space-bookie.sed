# bk-ledger/backup/directory.c
# A backup stops before a bookie on the same disk becomes read-only.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup leaves space for the metadata store and the bookies on its disk
# expect: with_free 100030
s/used + margin > usable \* d->limit \/ 100/false/
