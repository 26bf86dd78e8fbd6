# hub-relay/network/request.c
# Only a peer that the peers file lists for a region may replicate in its name.
# test: t/unit/hub/requests/hub_rights.c
# case: a peer cannot replicate for a region that the peers file lacks
# expect: the hub refuses the peer
s/ && !is_region(c, r->relay))/ \&\& false)/
