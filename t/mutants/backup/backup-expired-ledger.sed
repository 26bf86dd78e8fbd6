# bk-ledger/backup/backup.c
# A ledger that was deleted after it was copied is not saved without its log.
# test: t/system/bk-ledger/backup-safety.bats
# case: after losing a ledger, a backup keeps the bookies from collecting the others
# expect: prints_nothing find saved/ledgers
s/catalog_check_exists(c, item)/BK_OK/
