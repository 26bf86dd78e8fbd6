# hub-relay/shard/subscribers/unsubscribe.c
# An unsubscription is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: an unsubscription survives a crash
# expect: the subscription stays removed
/^unsubscribe(/,/^}/s/(void)shard_put(s,/(void)(/
