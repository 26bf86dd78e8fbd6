# hub-relay/shard/topics/match.c
# Removing a pattern keeps the subscriptions to topics that it does not select.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is lost
/^remove_pattern(/,/^}/{/pattern_matches(p, name) &&/d}
