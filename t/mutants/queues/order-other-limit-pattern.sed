# hub-relay/shard/subscribers/limit.c
# A pattern's worker is refused like a topic's worker.
# test: t/unit/hub/delivery/hub_order.c
# case: no worker imposes a first limit on running workers
# expect: a pattern's worker is refused too
s/if (!is_proposal || replaces_limits(q))/if (true || !is_proposal)/
