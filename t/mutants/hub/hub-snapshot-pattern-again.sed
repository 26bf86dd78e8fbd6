# hub-relay/shard/topics/match.c
# A replayed pattern subscribes to the existing topics.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is lost
s/r->id == PATTERN_ADDED ||//
