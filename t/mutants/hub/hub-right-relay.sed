# hub-relay/network/request.c
# Replicating a shard needs the right relay.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: LOST has the recorded results and frame
s/{RELAY, /{ANYONE, /
