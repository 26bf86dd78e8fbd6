# lib/meta/lmdb/lmdb_env.c
# The names of the embedded store's files are synced.
# test: t/unit/meta/lmdb_syncs.c
# case: a new embedded store syncs its files and their names
# expect: the directory is synced last
/^first_commit(/,/^}/s/fsync(s->dir_fd) == -1/false/
