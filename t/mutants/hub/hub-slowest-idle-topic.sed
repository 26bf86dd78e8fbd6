# hub-relay/shard/topics/match.c
# A topic is idle only if all its subscriptions are.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong mark of encryption
/^match_is_idle(/,/^}/s/i < t->nsubs/i < t->nsubs \&\& i < 1/
