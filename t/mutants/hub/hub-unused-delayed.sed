# hub-relay/shard/upkeep/unused.c
# A topic with delayed messages is not removed as unused.
# test: t/unit/hub/log/hub_needed.c
# case: a delayed message outlasts the ledger and the check for unused topics
# expect: another hub takes over
s/delays_count(&s->delays, [a-z]*) > 0/false/
