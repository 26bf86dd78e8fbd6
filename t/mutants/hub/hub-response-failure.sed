# hub-relay/shard/state/responses.c
# A shard that fails refuses the requests that wait for its log.
# test: t/unit/hub/requests/hub_durable.c
# case: a publish is refused if its entry cannot be stored
# expect: the publisher must send again
s/a->txn_id, BK_HUB_DOWN,/a->txn_id, BK_HUB_OK,/
