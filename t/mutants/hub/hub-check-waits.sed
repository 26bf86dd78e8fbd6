# hub-relay/shard/subscribers/check.c
# A hub confirms that a topic keeps dead letters only after its subscription is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a check for a subscription waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
