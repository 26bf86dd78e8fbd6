# lib/meta/lmdb/lmdb_tree.c
# The embedded store deletes a node only at the expected version.
# test: t/unit/meta/meta_suite.c
# case: embedded: set and delete check the version
# expect: delete with a stale version fails
/^bk_lmdb_delete(/,/^}/s/!version_matches(&node, version)/false/
