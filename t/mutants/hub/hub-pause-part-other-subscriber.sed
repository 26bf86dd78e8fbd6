# hub-relay/shard/subscribers/match_query.c
# A partial pause leaves the patterns of other subscribers alone.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
s/if (p->subscriber != q->subscriber ||/if (/
