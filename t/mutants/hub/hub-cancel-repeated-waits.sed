# hub-relay/shard/topics/delay_query.c
# A repeated cancellation is confirmed only after the first one is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a cancellation waits for the sync
# expect: its repetition is not confirmed yet
/else if (producers_seen(/,/}/s/respond_when_stored(s, c,/client_respond(c,/
