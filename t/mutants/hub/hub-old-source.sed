# hub-relay/region/repl_receiver.c
# A region does not replicate from a hub whose feature level is too low.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a source whose level is too low is refused
# expect: level 3 is refused
s/r->features < BK_HUB_LEVEL_MIN/false/
