# bk-ledger/backup/snapshot.c
# The ends of the ledgers are measured from the newest to the oldest.
# test: t/unit/client/repair/backup_snapshot.c
# case: a snapshot during a rollover has no hole
# expect: follows only a complete one
s/size_t i = o->nledgers; status == BK_OK && i-- > 0;/size_t i = 0; status == BK_OK \&\& i < o->nledgers; i++/
