# bk-ledger/backup/restore_ledgers.c
# A continued restore stores an unfinished ledger again.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: bk-read app | cmp - <(seq 2)
s/^\t\tstatus = BK_ENOLEDGER;/\t\tstatus = BK_OK;/
