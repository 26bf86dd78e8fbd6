# bk-ledger/backup/inventory.c
# Pruning keeps the files of the newest complete backup.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: pruning keeps the newest complete backup with its files, until there is a newer one
# expect: run -1 bk-ledger restore -n saved
s/f->is_spared = true;/f->is_spared = false;/
