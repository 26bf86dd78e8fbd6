# lib/meta/lmdb/lmdb_tree.c
# Each change of a node advances its version.
# test: t/unit/meta/meta_suite.c
# case: embedded: set and delete check the version
# expect: the version is incremented
/^bk_lmdb_set(/,/^}/s/node\.version++;//
