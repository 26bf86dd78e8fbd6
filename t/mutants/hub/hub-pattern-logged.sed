# hub-relay/shard/topics/match.c
# A subscription to a pattern is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: the pattern exists
/^\t(void)shard_put(s,$/,/);$/s/(void)shard_put(/(void)(/
