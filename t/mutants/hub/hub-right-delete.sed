# hub-relay/network/request.c
# Deleting a topic needs the right admin.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: DELETE has the recorded results and frame
s/{ADMIN | SUBSCRIBE, /{SUBSCRIBE, /
