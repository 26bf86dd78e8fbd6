# hub-relay/shard/topics/match_watch.c
# A subscription to a pattern is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a subscription to a pattern waits for the sync
# expect: the request is not confirmed yet
s/respond_when_stored(s, c,/client_respond(c,/
