# bk-ledger/backup/restore.c
# A restored log gets its name only after all ledgers are stored.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: get -bk/names/app
s/status = restore_ledgers(r)/status = restore_owners(r) /
s/(status = restore_owners(r)) ==/(status = restore_ledgers(r)) ==/
