# bk-ledger/backup/restore.c
# A restore from a damaged backup changes nothing without --lose-entries.
# test: t/system/bk-ledger/backup-safety.bats
# case: a damaged file is not restored, and the next backup replaces it
# expect: run -65 bk-ledger restore damaged
s/r.loses_entries = opt.lose_entries && !opt.dry_run;/r.loses_entries = !opt.dry_run;/
