# bk-ledger/backup/inventory.c
# Pruning keeps the newest complete backup.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: pruning keeps the newest complete backup with its files, until there is a newer one
# expect: '2 6 7 8 9 10 11 12'
s/if (inv->spares && i == inv->spared)/if (false)/
