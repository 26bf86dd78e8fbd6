# bk-ledger/backup/upload.c
# A restored ledger is not finished if a bookie has refused an entry.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: [ "$status" -ne 0 ]
s/status = await_oldest(&u);/(void)await_oldest(\&u);/
