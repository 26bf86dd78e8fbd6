# hub-relay/delivery/idle.c
# An idle subscription does not get the window of another one.
# test: t/unit/hub/requests/hub_pairs.c
# case: each idle subscription keeps its own filter and window
# expect: the subscription's own settings apply to e
s/ && g->window == p->window//
