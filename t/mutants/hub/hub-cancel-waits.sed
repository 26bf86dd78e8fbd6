# hub-relay/shard/topics/delay_query.c
# The cancellation of a delayed message is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a cancellation waits for the sync
# expect: the request is not confirmed yet
/counters.cancelled/,/}/s/respond_when_stored(s, c,/client_respond(c,/
