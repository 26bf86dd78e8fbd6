# bk-ledger/backup/snapshot.c
# A ledger stays pinned until it is copied.
# test: t/system/bk-ledger/backup-safety.bats
# case: after losing a ledger, a backup keeps the bookies from collecting the others
# expect: grep -c 'taking a new snapshot'
/^copy_snapshot(/,/^}/s/enum bk_status status = BK_OK;/& unpin_all(\&g->snapshots[index]);/
