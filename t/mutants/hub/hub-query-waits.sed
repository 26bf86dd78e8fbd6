# hub-relay/shard/topics/query.c
# A query reports no message or position that is not stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a query of a topic waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
