# hub-relay/shard/recovery/replay.c
# A replay does not publish a delayed message again.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong last id
/delays_end(/d
