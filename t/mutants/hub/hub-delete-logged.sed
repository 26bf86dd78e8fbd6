# hub-relay/shard/topics/delete.c
# The deletion of a topic is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: a deletion survives a crash
# expect: the subscription stays removed
s/(void)shard_put(s,$/(void)(/
