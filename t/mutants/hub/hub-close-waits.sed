# hub-relay/shard/subscribers/unsubscribe.c
# A close is confirmed only after the consume position is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a close waits for the sync
# expect: the request is not confirmed yet
/^close_subscription(/,/^}/s/\trespond_code(s, c,/\tclient_respond_code(c,/
