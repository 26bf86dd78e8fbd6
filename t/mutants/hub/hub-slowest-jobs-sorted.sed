# hub-relay/shard/topics/watermark.c
# The unfinished jobs of all subscriptions are kept.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong position
s/qsort(w->jobs.*/(void)0;/
