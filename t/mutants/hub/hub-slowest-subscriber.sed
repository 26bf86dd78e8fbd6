# hub-relay/shard/topics/watermark.c
# Space is freed only up to the slowest subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: before an earlier message
s/first = MIN(first, tail);/first = i == 0 ? MIN(first, tail) : first;/
