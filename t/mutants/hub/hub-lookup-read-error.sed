# hub-relay/index/lookup.c
# An unreadable message does not count as deleted.
# test: t/unit/hub/requests/hub_pairs.c
# case: a job that cannot be read for its next try is kept
# expect: the job returns once it is readable
s/else if (status == BK_ENOENTRY)/else/
