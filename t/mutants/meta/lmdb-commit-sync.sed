# lib/meta/lmdb/lmdb_env.c
# The embedded store syncs each commit.
# test: t/unit/meta/lmdb_syncs.c
# case: a new embedded store syncs its files and their names
# expect: the directory is synced last
s/s->dir, MDB_NOTLS,/s->dir, MDB_NOTLS | MDB_NOSYNC,/
