# hub-relay/shard/state/positions.c
# A read-only shard does not report acknowledgements as stored.
# test: t/unit/hub/requests/hub_durable.c
# case: a read-only shard does not report acknowledgements as stored
# expect: the flush confirms nothing
s/s->positions.nmoved == 0 ? r->ack_serial : 0/r->ack_serial/
