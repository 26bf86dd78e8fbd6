# hub-relay/shard/subscribers/subscribe_apply.c
# A further worker is confirmed only after the first worker's subscription is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a worker's subscription waits for the sync
# expect: its repetition is not confirmed yet
s/&kept, !waits);/\&kept, true);/
