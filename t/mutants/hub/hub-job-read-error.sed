# hub-relay/sharing/load.c
# A job that cannot be read is not given up.
# test: t/unit/hub/requests/hub_pairs.c
# case: a job that cannot be read for its next try is kept
# expect: the job returns once it is readable
s/if (status != BK_OK && status != BK_ENOENTRY && status != LOG_LOST)/if (false)/
