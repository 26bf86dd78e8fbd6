# hub-relay/shard/subscribers/subscribe_apply.c
# Delivery starts only after the subscription is stored and confirmed.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a worker's subscription waits for the sync
# expect: its repetition is not confirmed yet
s/start_when_stored(q->s, attachment_number(a),/deliver_start(q->s->deliver, attachment_number(a),/
