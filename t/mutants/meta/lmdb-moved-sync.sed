# lib/meta/lmdb/lmdb_moved.c
# The note that the cluster has moved is synced.
# test: t/unit/meta/lmdb_syncs.c
# case: a store whose cluster has moved is durably retired
# expect: the note and its name are synced
s/fsync(fd) == -1/false/
