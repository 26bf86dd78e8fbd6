# hub-relay/sharing/choice.c
# A finished job counts towards its topic's limit until its end is stored.
# test: t/unit/hub/delivery/hub_order.c
# case: only the oldest jobs have a place, until their ends are stored
# expect: a successor waits until the end of a job is stored
s/taken += l->logged_ends;/taken += 0;/
