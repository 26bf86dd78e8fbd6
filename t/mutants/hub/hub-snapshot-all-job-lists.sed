# hub-relay/shard/state/job_log.c
# A snapshot saves the job lists of all subscriptions.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong position
s/^\t\tlog_list(s, l, true);/\t\tlog_list(s, l, l->dirty);/
