# lib/meta/lmdb/lmdb_tree.c
# A list of children must be as long as their parent records.
# test: t/unit/meta/lmdb_damage.c
# case: corrupt or missing nodes are detected
# expect: listing its parent fails
s/names->n != node->nchildren/false/
