# hub-relay/shard/subscribers/unsubscribe.c
# A close writes the consume position to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: the acknowledgements before a close survive a crash
# expect: delivery continues after them
/^close_subscription(/,/^}/s/position_flush(.*/;/
