# lib/client/hub/receive/hub_owners.c
# A client sends nothing to a hub whose feature level is too low.
# test: t/unit/client/hub/hub_old_hub.c
# case: a hub-relay whose level is too low is refused
# expect: the hubs receive nothing
s/o.features < BK_HUB_LEVEL_MIN/false/
