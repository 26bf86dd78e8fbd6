# bk-ledger/backup/snapshot.c
# A snapshot is replaced if one of its ledgers was deleted before it was copied.
# test: t/system/bk-ledger/backup-safety.bats
# case: after losing a ledger, a backup keeps the bookies from collecting the others
# expect: unfinished-
/^run_rounds(/,/^}/s/if (status != BK_ENOLEDGER)/if (status == BK_ENOLEDGER) return (BK_OK); else/
