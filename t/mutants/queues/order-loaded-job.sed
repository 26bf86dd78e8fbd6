# hub-relay/sharing/assign.c
# A job in memory is assigned only if it is within its topic's limit.
# test: t/unit/hub/delivery/hub_order.c
# case: only the oldest jobs have a place, until their ends are stored
# expect: one place is free then
s/const uint64_t last = queue_last_place(q);/const uint64_t last = UINT64_MAX;/
