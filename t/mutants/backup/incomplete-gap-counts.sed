# bk-ledger/backup/restore_catalog.c
# A backup with a gap is not complete.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: gaps of any length cost only their entries, and every command names them
# expect: run -1 timeout 120 bk-ledger
s/r->is_complete = false;/r->is_complete = true;/
