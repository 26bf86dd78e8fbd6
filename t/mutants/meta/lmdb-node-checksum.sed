# lib/meta/lmdb/lmdb_node.c
# A node's record must match its checksum.
# test: t/unit/meta/lmdb_damage.c
# case: corrupt or missing nodes are detected
# expect: reading the node fails
s/bk_be32_get(p) != bk_lmdb_checksum(key, p + 4, value.len - 4)/false/
