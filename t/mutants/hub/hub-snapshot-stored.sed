# hub-relay/shard/upkeep/checkpoint.c
# The shard's node points to a snapshot only after all of it is stored.
# test: t/unit/hub/log/hub_needed.c
# case: a replay starts at a snapshot only after its sync
# expect: the node does not point to the snapshot yet
s/if (cp->last > ticket)/if (false)/
