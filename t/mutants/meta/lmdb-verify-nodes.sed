# lib/meta/lmdb/lmdb_tree.c
# Verification compares the number of nodes.
# test: t/unit/meta/lmdb_damage.c
# case: verification compares the nodes with the recorded state
# expect: another count is detected
s/found.nodes != tx->state.nodes/false/
