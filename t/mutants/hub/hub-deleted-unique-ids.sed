# hub-relay/subscriptions/producers.c
# A removed topic's unique ids do not pass to the next topic with its number.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: the next hub cannot open the shard
/^producers_forget_topic(/,/^}/s/p = p->unique/p = NULL/
