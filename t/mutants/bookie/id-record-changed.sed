# bk-bookied/cluster/identity/predecessor.c
# A bookie leaves its id to a process that changes the record.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie leaves its id to a process that writes
# expect: it then gives up
/^check_owner(/,/^}/s/!generation_equal(&g, &c->found)/false/
