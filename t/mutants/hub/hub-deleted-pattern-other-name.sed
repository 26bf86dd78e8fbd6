# hub-relay/shard/subscribers/match_query.c
# Removing a pattern keeps another subscriber's pattern with the same glob.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong result
/^is_named(/,/^}/s/p->subscriber == q->subscriber &&//
