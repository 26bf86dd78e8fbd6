# bk-ledger/backup/restore_catalog.c
# A backup with an invalid ledger is not complete.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: a backup that lacks only the metadata of a ledger is incomplete, and has a new version
# expect: run -1 bk-ledger backup saved
s/r->is_complete &= !l.is_invalid;//
