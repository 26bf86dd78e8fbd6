# hub-relay/shard/subscribers/pause.c
# The event that ends a pause precedes the next delivery.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause stops workers at once, and is confirmed once it is stored
# expect: the event precedes the job
s/start_when_stored(s, attachment_number(a), DELIVER_REFRESH);/deliver_refresh(a);/
