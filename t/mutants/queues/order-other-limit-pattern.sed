# hub-relay/shard/subscribers/limit.c
# A subscription to a pattern is refused if it names another limit than its topics have.
# test: t/unit/hub/delivery/hub_order.c
# case: a worker cannot change the limit, and an older hub prevents limits and pauses
# expect: so is a pattern with another limit
s/if (may_replace)/if (true || may_replace)/
