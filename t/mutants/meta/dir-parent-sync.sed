# lib/base/file/dir.c
# A new directory's name is synced.
# test: t/unit/meta/lmdb_syncs.c
# case: a store whose cluster has moved is durably retired
# expect: the note and its name are synced
/^bk_dir_sync_parent(/,/^}/s/fsync(fd)/0/
