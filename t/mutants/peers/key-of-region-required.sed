# hub-relay/network/request.c
# A region that has a key must use it.
# test: t/unit/hub/requests/peer_keys.c
# case: only a region's own key replicates in its name
# expect: a region with a key must use it
s/== BK_TRANSPORT_PLAIN/!= BK_TRANSPORT_UNLISTED/
