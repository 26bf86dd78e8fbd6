# hub-relay/shard/upkeep/cleanup.c
# A new owner deletes no messages while their subscriber may be reconnecting.
# test: t/unit/hub/requests/hub_reconnect.c
# case: a new owner keeps the messages for a subscriber that reconnects
# expect: the subscriber gets all messages
s/transients_are_awaited(s) &&/false \&\&/
