# bk-ledger/backup/restore.c
# An incomplete backup is restored only with --lose-entries.
# test: t/system/bk-ledger/backup-incomplete.bats
# case: gaps of any length cost only their entries, and every command names them
# expect: run -65 bk-ledger restore saved
s/!r->is_complete && !r->loses_entries;/!r->is_complete \&\& opt.dry_run;/
