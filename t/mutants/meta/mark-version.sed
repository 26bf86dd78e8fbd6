# lib/meta/underrep/underrep_mark.c
# An under-replication mark is extended only at the version that was read.
# test: t/unit/meta/lost_updates.c
# case: a mark keeps the bookie that another client adds at the same time
# expect: it lists all three bookies
s/old->version, NULL/BK_ANY_VERSION, NULL/
