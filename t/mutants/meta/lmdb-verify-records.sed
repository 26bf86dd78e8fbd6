# lib/meta/lmdb/lmdb_tree.c
# Verification compares the number of records with LMDB's count.
# test: t/unit/meta/lmdb_damage.c
# case: verification compares the records with LMDB's count
# expect: verification fails
s/records != stat.ms_entries/false/
