# hub-relay/index/reclaim.c
# A ledger that has a needed message is not deleted.
# test: t/unit/hub/log/hub_cleanup.c
# case: a trickle is freed around the messages of an absent subscriber
# expect: the absent subscriber misses nothing
s/ && u->nlive == 0;/;/
