# lib/meta/lmdb/lmdb_node.c
# A node's separately stored data must match its checksum.
# test: t/unit/meta/lmdb_damage.c
# case: corrupt or missing nodes are detected
# expect: reading its data fails
s/bk_lmdb_checksum(&key, data->data, data->len) !=/node->external_checksum !=/
