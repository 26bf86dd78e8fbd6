# bk-ledger/backup/restore_marker.c
# A refused restore leaves none of its ledgers when it admits writers again.
# test: t/system/bk-ledger/backup-target.bats
# case: a restore is undone if a bookie knows a ledger by another password
# expect: accepts_writers
s/if (r->ledgers\[i\].is_stored)/if (!r->ledgers[i].is_stored)/
