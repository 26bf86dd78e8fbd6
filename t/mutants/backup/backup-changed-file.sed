# bk-ledger/backup/catalog.c
# A file that has changed since the last backup is verified before it is reused.
# test: t/system/bk-ledger/backup-safety.bats
# case: a damaged file is not restored, and the next backup replaces it
# expect: bk-ledger restore -n saved
s/if (item->stamp == file_inventory_stamp(&c->inventory, item->path))/if (true)/
