# hub-relay/network/request.c
# Cancelling a delayed message or requeuing a job needs both publish and subscribe.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: CANCEL has the recorded results and frame
s/{PUBLISH | SUBSCRIBE, /{PUBLISH, /
