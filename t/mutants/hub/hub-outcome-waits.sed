# hub-relay/shard/jobs/outcomes.c
# A worker's report of a try is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a report of a try waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
