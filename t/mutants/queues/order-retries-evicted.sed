# hub-relay/sharing/queue.c
# A new limit unloads the retries, so that they cannot keep the oldest job out of memory.
# test: t/unit/hub/delivery/hub_order.c
# case: after the limit is lowered, later retries do not keep the oldest out of memory
# expect: the oldest job comes next
s/queue_evict(q, -1, 0);/queue_evict(q, -1, SIZE_MAX);/
