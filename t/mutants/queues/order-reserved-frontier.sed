# hub-relay/shard/state/job_log.c
# A new owner accepts the end of a job that it has reserved for a worker after a crash.
# test: t/unit/hub/delivery/hub_order.c
# case: the next owner accepts the end of a job that the log does not list
# expect: the successor follows
/l->frontier = MAX(l->frontier, id);/d
