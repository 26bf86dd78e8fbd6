# hub-relay/shard/topics/publish.c
# A repeat is confirmed only when the first message with its id is stored.
# test: t/unit/hub/requests/hub_unique.c
# case: a repeat is confirmed only when the first message is stored
# expect: the repeat has no response yet
s/respond_when_stored(s, c, &repeat)/client_respond(c, \&repeat)/
