# lib/meta/lmdb/lmdb_env.c
# The embedded store refuses a newer format.
# test: t/unit/meta/lmdb_damage.c
# case: a store with a newer format is rejected
# expect: the store does not open
s/version > BK_LMDB_FORMAT/false/
