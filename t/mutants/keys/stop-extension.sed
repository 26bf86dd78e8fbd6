# hub-sub/jobs/jobs.c
# A stopping hub-sub asks systemd to wait until its commands reach --timeout.
# test: t/system/hub-sub/jobs/service-stop.bats
# case: a stop is extended until the running commands reach --timeout
# expect: EXTEND_TIMEOUT_USEC
s/commands_extend_stop(all->commands);/(void)0;/
