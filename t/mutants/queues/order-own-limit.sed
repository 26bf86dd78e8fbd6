# hub-relay/shard/subscribers/limit.c
# A pattern's worker does not replace a topic's limit.
# test: t/unit/hub/delivery/hub_order.c
# case: a worker cannot change the limit
# expect: both leave the topic's limit unchanged
s/!replaces_limits(q)))/false))/
