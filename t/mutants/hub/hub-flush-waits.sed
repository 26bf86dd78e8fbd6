# hub-relay/shard/state/positions.c
# A flush of acknowledgements is confirmed only after they are stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a flush of acknowledgements waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
