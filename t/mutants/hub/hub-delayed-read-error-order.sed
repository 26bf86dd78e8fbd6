# hub-relay/shard/upkeep/due.c
# A delayed message does not overtake one that cannot be read.
# test: t/unit/hub/requests/hub_pairs.c
# case: no delayed message overtakes one that cannot be read
# expect: the first message arrives first
s/^\tdelays_suspend(&s->delays, topic);//
