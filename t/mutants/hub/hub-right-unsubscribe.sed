# hub-relay/network/request.c
# Removing a subscription needs the right subscribe.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: UNSUBSCRIBE has the recorded results and frame
s/\(REQ_UNSUBSCRIBE\] = {\)SUBSCRIBE/\1ANYONE/
