# lib/meta/lmdb/lmdb_env.c
# The embedded store's data file is synced before it gets its name.
# test: t/unit/meta/lmdb_syncs.c
# case: a new embedded store syncs its files and their names
# expect: the header is synced before its rename
/^write_header(/,/^}/s/mdb_env_sync(env, 1)/0/
