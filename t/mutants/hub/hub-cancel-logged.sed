# hub-relay/shard/topics/delay_query.c
# The cancellation of a delayed message is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: the delayed message stays cancelled
s/(void)shard_put(s, &record);/(void)record;/
