# hub-relay/index/reclaim_copy.c
# A compaction copies the delayed messages that are still waiting.
# test: t/unit/hub/log/hub_needed.c
# case: a delayed message outlasts the ledger and the check for unused topics
# expect: the message arrives
s/delays_find(r->delays, rec->id) != NULL/false/
