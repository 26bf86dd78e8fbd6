# bk-bookied/cluster/identity/id_lock.c
# A bookie that has lost its id still records its position, so that its rival is outdated.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie records its position, and stops if its id is taken
# expect: the other process is outdated by the unrecorded batch
/^is_write_due(/,/^}/s/c->synced > c->recorded/false/
