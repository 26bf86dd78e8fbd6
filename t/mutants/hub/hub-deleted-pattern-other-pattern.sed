# hub-relay/shard/topics/match.c
# Removing a pattern keeps the subscriptions that another pattern covers.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is lost
s/!match_covers(s, p->subscriber, name))/true)/
