# hub-relay/shard/state/responses.c
# A response waits until all earlier records of the shard's log are stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish waits for the sync
# expect: the request is not confirmed yet
s/(struct response){log_tickets(/(struct response){log_stored(/
