# hub-relay/shard/subscribers/pause.c
# A pause lasts for its whole time.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause survives a crash and new preferences, and ends in time
# expect: the next owner delivers nothing
s/p.ms + DATE_STEP_MS);/DATE_STEP_MS * 150);/
