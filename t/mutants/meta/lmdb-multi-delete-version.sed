# lib/meta/lmdb/lmdb_batch.c
# A transaction of the embedded store deletes a node only at the expected version.
# test: t/unit/meta/meta_suite.c
# case: embedded: a multi is atomic
# expect: a delete in a multi checks its version
s/bk_lmdb_delete(tx, op->path, op->version)/bk_lmdb_delete(tx, op->path, BK_ANY_VERSION)/
