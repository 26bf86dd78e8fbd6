# hub-relay/shard/topics/refusal.c
# A new owner refuses no message while its subscriber may be reconnecting.
# test: t/unit/hub/requests/hub_reconnect.c
# case: a new owner delays its refusals for ten seconds
# expect: the publisher must retry
s/ && transients_are_awaited(s)/ \&\& false/
