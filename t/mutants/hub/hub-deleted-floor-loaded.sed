# hub-relay/subscriptions/snapshot_load.c
# A snapshot keeps the highest id of the removed topics.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: repeats the ids of the deleted one
/topics_raise_floor/d
