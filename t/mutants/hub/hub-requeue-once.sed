# hub-relay/shard/jobs/requeue.c
# A repeated request requeues a job only once.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: the skipped job is gone, and the requeued one exists once
s/is_new = !producers_seen(/is_new = true | !producers_seen(/
