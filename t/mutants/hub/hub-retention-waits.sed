# hub-relay/shard/topics/query.c
# A retention policy is confirmed only after it is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a retention policy waits for the sync
# expect: the request is not confirmed yet
s/respond_code(s, c, r->txn_id, BK_HUB_OK/client_respond_code(c, r->txn_id, BK_HUB_OK/
