# hub-relay/shard/recovery/replay.c
# A replay removes a subscription that was deleted.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: must not exist
/topics_sub_remove(/d
