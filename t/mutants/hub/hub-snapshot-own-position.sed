# hub-relay/subscriptions/snapshot_write.c
# A snapshot has the position of each subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong position
s/topics_consumed(w->topics, number, s)/topics_consumed(w->topics, number, topics_subs(w->topics, number))/
