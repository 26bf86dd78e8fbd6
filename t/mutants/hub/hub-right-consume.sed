# hub-relay/network/request.c
# Acknowledging a message needs the right subscribe.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: CONSUME has the recorded results and frame
s/\(REQ_CONSUME\] = {\)SUBSCRIBE/\1ANYONE/
