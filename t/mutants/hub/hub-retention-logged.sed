# hub-relay/shard/topics/query.c
# A retention policy is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: the retention policy exists
s/(void)shard_put(s,$/(void)(/
