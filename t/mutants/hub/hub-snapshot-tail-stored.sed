# hub-relay/shard/upkeep/checkpoint.c
# The metadata names a snapshot only once the patterns and job lists after it are stored.
# test: t/unit/hub/requests/hub_pairs.c
# case: a snapshot is used only once the state after it is stored
# expect: no pattern is still in flight
/cp->last = log_tickets(s->log);/d
