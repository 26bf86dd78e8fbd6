# hub-relay/shard/subscribers/limit.c
# A worker that names another limit is refused.
# test: t/unit/hub/delivery/hub_order.c
# case: a worker cannot change the limit
# expect: another limit is refused
s/return (may_replace ||/return (true || may_replace ||/
