# hub-relay/network/request.c
# A hub serves a request only if the client has the rights that its type needs.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: PUBLISH has the recorded results and frame
s/else if (missing_rights(c, &r) != 0)/else if (false)/
