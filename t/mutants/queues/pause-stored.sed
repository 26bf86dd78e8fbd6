# hub-relay/shard/jobs/steer.c
# A pause is confirmed only once it is stored.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause stops workers at once, and is confirmed once it is stored
# expect: the response waits for the log
s/respond_when_stored(s, c,$/client_respond(c,/
