# lib/meta/lmdb/lmdb_batch.c
# A transaction of the embedded store sets a node only at the expected version.
# test: t/unit/meta/meta_suite.c
# case: embedded: a multi is atomic
# expect: a set in a multi checks its version
s/op->data, op->version/op->data, BK_ANY_VERSION/
