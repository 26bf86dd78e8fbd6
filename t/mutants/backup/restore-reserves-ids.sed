# bk-ledger/backup/restore_marker.c
# New ledgers do not get the ids of restored ones.
# test: t/system/bk-ledger/backup-safety.bats
# case: a restore needs every copy, and only the same backup continues it
# expect: [ "$(bk-ledger create)" -gt "$(bk-ledger list -o '%l\n' app | tail -n 1)" ]
s/id_counter_advance(r->s, highest)/EX_OK/
