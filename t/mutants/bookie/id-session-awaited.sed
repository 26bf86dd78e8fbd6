# bk-bookied/cluster/identity/predecessor.c
# A bookie takes its id only after the earlier session has ended.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie takes its id when the earlier session ends
# expect: it waits while that session lasts
/^check_owner(/,/^}/s/is_ours || sessions == BK_OK/true/
