# hub-relay/shard/topics/delete.c
# The deletion of a topic is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a deletion waits for the sync
# expect: the request is not confirmed yet
s/respond_code(s, c, r->txn_id, BK_HUB_OK/client_respond_code(c, r->txn_id, BK_HUB_OK/
