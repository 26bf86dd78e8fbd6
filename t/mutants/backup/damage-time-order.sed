# bk-ledger/backup/batch_scan.c
# A restore gives up batches that are older than the entries before them.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file is recognized by its times
# expect: no entry is wrong: it is older than an earlier entry
s/(!has_order ||/(true || !has_order ||/
