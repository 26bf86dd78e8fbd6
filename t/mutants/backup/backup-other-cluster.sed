# bk-ledger/backup/inventory.c
# The backups of another cluster are not replaced.
# test: t/system/bk-ledger/backup.bats
# case: a missing cluster, a locked directory and another cluster's directory are refused
# expect: run -73 bk-ledger backup --keep 1 saved
s/if (manifest_is(r, "instance") &&/if (false \&\&/
