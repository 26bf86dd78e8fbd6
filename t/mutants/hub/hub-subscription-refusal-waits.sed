# hub-relay/shard/state/responses.c
# A repeated request that finds its work done is answered only after that work is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to an unsubscription waits for the sync
# expect: its repetition is not confirmed yet
s/^\trespond_when_stored(s, c, &r);/\tif (code != BK_HUB_OK) client_respond(c, \&r); else &/
