# lib/meta/lmdb/lmdb_txn.c
# The locks of a gate's clients end with the gate.
# test: t/unit/meta/meta_gate.c
# case: the sessions end with the gate, after signal 15
# expect: it is released without a gate
s/bk_lmdb_guest_id(id, UINT32_MAX)/bk_lmdb_guest_id(id, 0)/
