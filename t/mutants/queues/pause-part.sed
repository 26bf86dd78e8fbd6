# hub-relay/shard/topics/pause_prefs.c
# Pausing some of a stored pattern's topics also pauses the matching future topics.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause of a part of a pattern survives a crash, and ends in time
# expect: a new topic of the part is paused
s/pause = part.pause;/(void)part;/
