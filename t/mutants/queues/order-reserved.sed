# hub-relay/shard/state/job_log.c
# After a crash, the oldest jobs wait for the workers that may be running them.
# test: t/unit/hub/delivery/hub_order.c
# case: after a crash, a running job waits for its worker
# expect: no other worker gets the running job
s/MAX(j->due_ms, shard_clock_ms(s) + RECONNECT_TIME \/ BK_MS)/j->due_ms/
