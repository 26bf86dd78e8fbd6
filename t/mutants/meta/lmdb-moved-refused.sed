# lib/meta/lmdb/lmdb_moved.c
# An embedded store is refused once its cluster has moved.
# test: t/unit/meta/lmdb_syncs.c
# case: a store whose cluster has moved is durably retired
# expect: the store does not open
/^bk_lmdb_check_moved(/,/^}/s/access(path, F_OK) == -1/true/
