# lib/meta/lmdb/lmdb_tree.c
# The embedded store sets a node only at the expected version.
# test: t/unit/meta/meta_suite.c
# case: embedded: set and delete check the version
# expect: a stale version is rejected
/^bk_lmdb_set(/,/^}/s/!version_matches(&node, version)/false/
