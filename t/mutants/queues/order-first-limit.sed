# hub-relay/shard/subscribers/limit.c
# No worker sets a first limit while others are running.
# test: t/unit/hub/delivery/hub_order.c
# case: no worker imposes a first limit on running workers
# expect: a pattern's worker is refused too
s/return (c != NULL && client_group/return (false \&\& client_group/
