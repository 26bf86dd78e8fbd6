# hub-relay/shard/dispatch/since.c
# A search by time does not pass over a message that it cannot read.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: passes over a retained message
s/^\t\tfail(q, status);/\t\tq->low = l->id + 1; q->saw_older = true; probe(q, q->low); /
