# lib/base/file/dir.c
# An existing directory's name is synced too, because its creator may have been killed.
# test: t/unit/meta/lmdb_syncs.c
# case: the name of an existing store directory is synced
# expect: the parent is synced
/^make_one(/,/^}/s/bk_dir_sync_parent(path) == 0 || !\*made/!*made || bk_dir_sync_parent(path) == 0/
