# hub-relay/delivery/idle.c
# An idle subscription without a filter does not get one.
# test: t/unit/hub/requests/hub_pairs.c
# case: each idle subscription keeps its own filter and window
# expect: the subscription's own settings apply to b
s/ && g->filtered == p->filtered//
