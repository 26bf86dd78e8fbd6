# hub-relay/shard/topics/watermark.c
# Messages are kept for a limited time for a slow subscriber without a subscription.
# test: t/unit/hub/log/hub_cleanup.c
# case: a slow subscriber without a subscription misses nothing
# expect: it gets all messages five minutes later
/^\t\twait_for_transients(s);/d
