# bk-ledger/backup/inventory.c
# A file stays while a kept manifest lists it.
# test: t/system/bk-ledger/backup.bats
# case: the newest backups are kept with their files, whatever the clock says
# expect: bk-ledger restore -n --from saved/manifests/000001-* saved
s/f->manifest < oldest/f->manifest <= oldest/
