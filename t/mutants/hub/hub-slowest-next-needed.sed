# hub-relay/shard/topics/watermark.c
# The oldest needed message is that of the slowest subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: passes over a retained message
s/first = MIN(first, next);/first = next;/
