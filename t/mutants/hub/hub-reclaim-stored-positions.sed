# hub-relay/shard/upkeep/cleanup.c
# Consumed messages are deleted only after the consume positions are stored.
# test: t/unit/hub/log/hub_needed.c
# case: consumed messages stay until the position is synced
# expect: the ledger stays during the sync
s/ || c->ticket > ticket)/)/
