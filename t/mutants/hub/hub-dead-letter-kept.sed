# hub-relay/shard/subscribers/check.c
# A hub confirms that a topic keeps dead letters only if a subscription keeps all of them.
# test: t/unit/hub/requests/hub_durable.c
# case: a subscription with a bound does not promise to keep a message
# expect: the check fails
s/if ((!p.has_bound || p.bound == 0) &&/if (true ||/
