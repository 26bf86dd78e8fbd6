# hub-relay/delivery/idle.c
# An idle subscription does not get the filter of another one.
# test: t/unit/hub/requests/hub_pairs.c
# case: each idle subscription keeps its own filter and window
# expect: the subscription's own settings apply to c
s/(!p->filtered || bk_bytes_equal(group_options(g), p->options))/true/
