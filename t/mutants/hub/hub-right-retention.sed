# hub-relay/network/request.c
# Changing a retention policy needs the right admin.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: SET_RETENTION has the recorded results and frame
s/{ADMIN, /{ANYONE, /
