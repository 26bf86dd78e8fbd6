# lib/meta/lmdb/lmdb_tree.c
# A transaction of the embedded store checks the expected version.
# test: t/unit/meta/meta_suite.c
# case: embedded: a multi is atomic
# expect: a multi fails at a version check
/^bk_lmdb_check(/,/^}/s/!version_matches(&node, version)/false/
