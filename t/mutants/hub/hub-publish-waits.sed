# hub-relay/shard/topics/publish.c
# A publish is confirmed only after its message is stored.
# test: t/unit/hub/requests/hub_durable.c
# case: the response to a publish waits for the sync
# expect: the request is not confirmed yet
s/respond_published(s, c, r->txn_id, id);/client_respond(c, \&(struct bk_hub_response){.txn_id = r->txn_id, .has_id = true, .id = id});/
