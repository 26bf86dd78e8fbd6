# bk-ledger/backup/catalog.c
# A pin takes the repair lock, which keeps the bookies from collecting the ledger.
# test: t/system/bk-ledger/backup-safety.bats
# case: after losing a ledger, a backup keeps the bookies from collecting the others
# expect: grep -c 'taking a new snapshot'
/^catalog_pin(/,/^}/s/item->state == ITEM_LOADED/false/
