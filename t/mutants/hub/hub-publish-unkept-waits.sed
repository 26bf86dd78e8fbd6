# hub-relay/shard/topics/publish.c
# A publish to a topic without subscribers is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish that nothing keeps waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,$/client_respond(c,/
