# bk-bookied/cluster/identity/id_lock.c
# A bookie stops when another process has taken its id.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie records its position, and stops if its id is taken
# expect: the bookie stops
/^read_record(/,/^}/s/!may_replace(c, &g)/false/
