# hub-relay/shard/recovery/replay.c unique
# A new owner of a shard learns the unique ids from its log.
# expect: twice in
# seed: 1
s/if (is_remote || r->producer == 0)/if (is_remote || r->producer == 0 || r->number >> 62)/
