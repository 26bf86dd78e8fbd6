# hub-relay/shard/upkeep/unused.c
# A topic with a retention policy is not removed as unused.
# test: t/unit/hub/log/hub_cleanup.c
# case: messages that expire are freed without traffic
# expect: young messages stay
s/t->attached == 0 && !t->has_policy/t->attached == 0/
