# hub-relay/subscriptions/jobs.c
# A skipped job counts towards the limit until the skip is stored, even if it is not listed.
# test: t/unit/hub/delivery/hub_order.c
# case: a job that was never delivered keeps its place until its skip is stored
# expect: the event of the stored skip comes first
/l->unlogged_ends += BK_HUB_PER_TOPIC_MAX;/d
