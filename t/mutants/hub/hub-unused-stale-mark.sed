# hub-relay/shard/upkeep/unused.c
# A marked topic is examined again before its removal.
# test: t/unit/hub/requests/hub_pairs.c
# case: an idle topic stays if it has gained a limit of its own
# expect: the limited topic stays
s/t->idle && is_removable(s, i) &&/t->idle \&\&/
