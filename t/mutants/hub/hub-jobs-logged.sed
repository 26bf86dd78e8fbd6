# hub-relay/shard/state/positions.c
# The finished jobs beyond a consume position are written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a crash
# expect: the skipped job is gone, and the requeued one exists once
/^\tjob_log_changes(s, shard_jobs/d
