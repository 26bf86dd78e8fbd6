# hub-relay/subscriptions/backlog.c
# The largest bound of a topic's subscriptions applies.
# test: t/unit/hub/requests/hub_pairs.c
# case: a message bound drops nothing that another subscription keeps
# expect: the other bound drops no message
s/bound = MAX(bound, prefs.bound)/bound = prefs.bound/
