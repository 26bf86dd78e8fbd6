# hub-relay/shard/subscribers/unsubscribe.c
# A pattern's subscription cannot be removed from one topic.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong result
/^unsubscribe(/,/^}/s/match_covers(s, q.subscriber, r->topic)/false/
