# hub-relay/shard/subscribers/limit.c
# A pattern's new limit applies to its running workers.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: paused or beyond the limit
s/deliver_refresh(a);/(void)0;/
