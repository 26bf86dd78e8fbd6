# lib/meta/lmdb/lmdb_tree.c
# Verification compares the checksum of the whole tree.
# test: t/unit/meta/lmdb_damage.c
# case: verification compares the nodes with the recorded state
# expect: another checksum is detected
s/found.checksum != tx->state.checksum/false/
