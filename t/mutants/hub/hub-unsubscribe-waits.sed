# hub-relay/shard/subscribers/unsubscribe.c
# An unsubscription is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to an unsubscription waits for the sync
# expect: the request is not confirmed yet
/^unsubscribe(/,/^}/s/\trespond_code(s, c,/\tclient_respond_code(c,/
