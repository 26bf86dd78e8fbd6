# bk-bookied/cluster/identity/predecessor.c
# A bookie leaves its id to a process that responds to the challenge.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie leaves its id to a process that responds
# expect: it then gives up
/^check_owner(/,/^}/s/!is_ours && c->found\.is_challenged/false/
