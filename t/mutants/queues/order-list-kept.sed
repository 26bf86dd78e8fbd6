# hub-relay/shard/state/job_log.c
# An empty job list is kept while a skip that it counts may not be stored yet.
# test: t/unit/hub/delivery/hub_order.c
# case: a job that was never delivered keeps its place until its skip is stored
# expect: the event of the stored skip comes first
s/!guards_places(s, l)/(true || !guards_places(s, l))/
