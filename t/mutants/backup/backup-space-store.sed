# bk-ledger/backup/directory.c
# A backup leaves space for the embedded metadata store.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup leaves space for the metadata store and the bookies on its disk
# expect: with_free 1000 bk
s/d->has_store && used + store_margin > usable/false/
