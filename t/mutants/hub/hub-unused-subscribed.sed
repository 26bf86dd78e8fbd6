# hub-relay/shard/upkeep/unused.c
# A topic with a subscription is not removed as unused.
# test: t/unit/hub/log/hub_cleanup.c
# case: consumed messages are freed after a restart, and then the shard writes nothing
# expect: a backlog causes no new ledger
s/t->nsubs == 0 && //
