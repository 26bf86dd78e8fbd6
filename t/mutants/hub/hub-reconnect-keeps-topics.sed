# hub-relay/shard/upkeep/unused.c
# A new owner removes no topic while its subscriber may be reconnecting.
# test: t/unit/hub/requests/hub_reconnect.c
# case: a new owner keeps the messages for a subscriber that reconnects
# expect: the subscriber gets all messages
s/ || transients_are_awaited(s)//
