# bk-ledger/backup/backup.c
# A cluster with an unfinished restore is not backed up.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: run -75 bk-ledger backup other
s/bk_restore_check(&c->s->tree)/BK_OK/
