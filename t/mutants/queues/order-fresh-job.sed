# hub-relay/sharing/assign.c
# A new job is assigned only if it is within its topic's limit.
# test: t/unit/hub/delivery/hub_order.c
# case: only the oldest jobs have a place, until their ends are stored
# expect: a worker gets only the two oldest jobs
s/    j->id <= queue_last_place(q);/true;/
