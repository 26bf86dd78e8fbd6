# hub-relay/network/request.c
# Queries about topics need the right monitor.
# test: t/unit/hub/requests/hub_rights.c
# case: each type of request needs the same rights as in the release
# expect: TOPIC has the recorded results and frame
s/{MONITOR, /{ANYONE, /
