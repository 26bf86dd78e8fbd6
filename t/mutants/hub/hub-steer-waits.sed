# hub-relay/shard/jobs/steer.c
# Skipping or requeuing a job is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a skipped job waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
