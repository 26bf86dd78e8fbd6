# bk-ledger/backup/snapshot.c
# After a ledger was deleted before it was copied, the next snapshot pins its ledgers.
# test: t/system/bk-ledger/backup-safety.bats
# case: after losing a ledger, a backup keeps the bookies from collecting the others
# expect: grep -c 'taking a new snapshot'
s/g->pins = true;//
