# hub-relay/shard/state/upgrade.c
# Pauses and limits are refused while a hub runs that would ignore them.
# test: t/unit/hub/delivery/hub_order.c
# case: a worker cannot change the limit, and an older hub prevents limits and pauses
# expect: an older hub prevents a pause
s/s->hub->has_hub_below_level_4/false/
