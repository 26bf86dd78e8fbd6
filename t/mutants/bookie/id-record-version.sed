# bk-bookied/cluster/identity/id_lock.c
# The generation record is written only at the version that was read.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie records its position, and stops if its id is taken
# expect: the bookie stops
/^write_record(/,/^}/s/data, c->version/data, BK_ANY_VERSION/
