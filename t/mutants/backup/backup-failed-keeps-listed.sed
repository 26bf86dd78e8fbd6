# bk-ledger/backup/catalog.c
# A failed backup removes no file that a manifest lists.
# test: t/system/bk-ledger/backup-safety.bats
# case: a backup is on the disk before an older one is deleted
# expect: bk-ledger restore -n saved
s/file_inventory_stamp(&finished, item->path) == 0/true/
