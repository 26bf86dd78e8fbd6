# hub-relay/subscriptions/topics_subs.c
# A removed subscription's jobs do not pass to the next one with its name.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: a job list belongs to a subscription
/^release_sub(/,/^}/{/jobs_free/d}
