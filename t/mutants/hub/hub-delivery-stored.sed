# hub-relay/persistence/log.c
# A message is delivered only after its entry is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish waits for the sync
# expect: the request is not confirmed yet
s/l->load->in_flight += len;/& log_acked(l, entry);/
