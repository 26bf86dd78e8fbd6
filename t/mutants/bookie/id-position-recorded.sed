# bk-bookied/cluster/identity/id_lock.c
# The generation record follows the journal's position.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie records its position, and stops if its id is taken
# expect: it has the synced position
/^id_lock_synced(/,/^}/s/c->wanted\.position = position/position/
