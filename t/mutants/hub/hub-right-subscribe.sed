# hub-relay/network/request.c
# Subscribing needs the right subscribe.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: SUBSCRIBE has the recorded results and frame
s/\(REQ_SUBSCRIBE\] = {\)SUBSCRIBE/\1ANYONE/
