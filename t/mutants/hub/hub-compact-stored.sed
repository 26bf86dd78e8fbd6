# hub-relay/index/reclaim_copy.c
# A copy replaces ledgers only after all its entries are stored.
# test: t/unit/hub/log/hub_cleanup_faults.c
# case: a shard frees only consumed messages despite a refused request
# expect: request 26: the absent subscriber misses nothing
s/status = bk_writer_finish(/(void)bk_writer_finish(/
