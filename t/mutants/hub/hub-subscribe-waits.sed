# hub-relay/shard/subscribers/subscribe_apply.c
# A subscription is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a subscription waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(q->s, q->c, &r)/client_respond(q->c, \&r)/
