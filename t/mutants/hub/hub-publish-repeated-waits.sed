# hub-relay/shard/topics/publish.c
# A repeated publish is confirmed only after its first copy is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish waits for the sync
# expect: its repetition is not confirmed yet
s/respond_when_stored(s, c, &response)/client_respond(c, \&response)/
