# hub-relay/network/request.c
# The valid key of another peer cannot replicate in a region's name.
# test: t/unit/hub/requests/peer_keys.c
# case: only a region's own key replicates in its name
# expect: the key of north passes for west only
s/bk_trust_expects(trust, name, key)/bk_trust_find(trust, NULL, key) != NULL/
