# hub-relay/shard/upkeep/checkpoint.c
# A snapshot includes the states of individual jobs.
# test: t/unit/hub/requests/hub_durable.c
# case: all confirmed changes survive a snapshot
# expect: the skipped job is gone, and the requeued one exists once
/^\tjob_log_save(s);/d
