# lib/meta/lmdb/lmdb_env.c
# The embedded store syncs the root page of each commit.
# test: t/unit/meta/lmdb_syncs.c
# case: the embedded store confirms a change only after its sync
# expect: the root page is synced
s/s->dir, MDB_NOTLS,/s->dir, MDB_NOTLS | MDB_NOMETASYNC,/
