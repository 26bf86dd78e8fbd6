# hub-relay/shard/topics/watermark.c
# A subscription that is ahead does not override a slower one or the retention policy.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: passes over a retained message
s/first = MIN(first, tail);/first = tail;/
