# hub-relay/shard/subscribers/prefs.c
# A pause is written to the log.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause survives a crash and new preferences, and ends in time
# expect: the next owner delivers nothing
s/(void)shard_put(s, &r);/(void)r;/
