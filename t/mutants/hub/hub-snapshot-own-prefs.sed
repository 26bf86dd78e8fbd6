# hub-relay/subscriptions/snapshot_write.c
# A snapshot has the preferences of each subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong mark of encryption
s/put_prefs(w, s, &numbers\[2\])/put_prefs(w, topics_subs(w->topics, number), \&numbers[2])/
