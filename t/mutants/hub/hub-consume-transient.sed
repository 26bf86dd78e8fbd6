# hub-relay/shard/state/positions.c
# A subscriber that only peeks does not move the subscription's position.
# test: t/unit/hub/requests/hub_shard.c
# case: a transient subscriber does not affect a subscription of the same name
# expect: the subscription still gets all messages
s/if (a == NULL || !attachment_is_transient(a))/if (true)/
