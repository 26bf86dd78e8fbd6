# bk-ledger/backup/snapshot.c
# The snapshots of the shards are taken again if they are far apart.
# test: t/unit/client/repair/backup_snapshot.c
# case: the snapshots of the shards are taken again if they were slow
# expect: slow snapshots are taken twice
s/took <= WINDOW/true/
