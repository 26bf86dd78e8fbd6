# hub-relay/network/request.c
# Publishing needs the right publish.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: PUBLISH has the recorded results and frame
s/{PUBLISH, /{ANYONE, /
