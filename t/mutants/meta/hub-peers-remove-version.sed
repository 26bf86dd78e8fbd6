# hub-relay/core/hub_peers.c
# A hub's list of peers is removed only at the version that was read.
# test: t/unit/meta/lost_updates.c
# case: a hub's changed list of peers is not removed
# expect: the change is noticed
/^peer_node_drop(/,/^}/s/path, p->version/path, BK_ANY_VERSION/
