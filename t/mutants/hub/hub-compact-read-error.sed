# hub-relay/index/reclaim_copy.c
# A compaction fails if it cannot read an entry.
# test: t/unit/hub/log/hub_cleanup_faults.c
# case: a shard frees only consumed messages despite a refused request
# expect: request 25: the absent subscriber misses nothing
s/if (status == BK_ENOENTRY)/if (status != BK_OK \&\& status != LOG_LOST)/
