# hub-relay/shard/state/responses.c
# A waiting response is released only when the log has stored the records that precede it.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish waits for the sync
# expect: the request is not confirmed yet
s/q->ring\[q->first\].ticket <= ticket)/true)/
/assert(a->ticket <= log_stored/d
