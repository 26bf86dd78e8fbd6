# hub-relay/shard/subscribers/prefs.c
# A worker that reconnects does not restore its earlier limit.
# test: t/unit/hub/delivery/hub_order.c
# case: a worker cannot change the limit
# expect: both leave the topic's limit unchanged
s/given->keeps_per_topic && merged->has_per_topic/false/
