# hub-relay/shard/subscribers/match_query.c
# A pause leaves the patterns of other subscribers alone.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
/^contains(/,/^}/s/p->subscriber == q->subscriber &&//
