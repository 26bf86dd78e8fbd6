# hub-relay/shard/upkeep/checkpoint.c
# A snapshot includes the subscriptions to patterns.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a snapshot
# expect: the pattern exists
/^\tmatch_save(s);/d
