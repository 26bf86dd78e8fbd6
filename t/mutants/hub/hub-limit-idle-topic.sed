# hub-relay/shard/topics/match.c
# An idle topic stays if its subscription has a limit of its own.
# test: t/unit/hub/requests/hub_pairs.c
# case: an idle topic stays if it has gained a limit of its own
# expect: the limited topic stays
/strictness(s, p->prefs) == strictness(s, sub->prefs) &&/d
