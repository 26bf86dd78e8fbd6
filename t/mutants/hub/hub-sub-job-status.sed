# hub-sub/jobs/job.c
# A job is acknowledged only after its command has succeeded.
# test: t/system/hub-sub/unacknowledged.bats
# case: a message is not acknowledged unless it is synced, read or processed
# expect: lag_is 3
s/if (j->base.tries.status == 0) {/if (true) {/
