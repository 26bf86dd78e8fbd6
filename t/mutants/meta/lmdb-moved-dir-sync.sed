# lib/meta/lmdb/lmdb_moved.c
# The name of the note that the cluster has moved is synced.
# test: t/unit/meta/lmdb_syncs.c
# case: a store whose cluster has moved is durably retired
# expect: the note and its name are synced
s/bk_dir_sync_parent(path) == -1/false/
