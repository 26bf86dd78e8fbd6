# hub-relay/subscriptions/topics.c
# A new topic's ids begin after those of all removed topics.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: repeats the ids of the deleted one
/^topics_forget(/,/^}/{/topics_raise_floor/d}
