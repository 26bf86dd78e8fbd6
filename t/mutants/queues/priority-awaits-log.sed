# hub-relay/sharing/priority.c
# A less urgent job waits while the hub reads an urgent one from its log.
# test: t/system/hub-sub/jobs/priority.bats
# case: bulk jobs in memory wait while the hub reads urgent ones from its log
# expect: runs_are
s/return (is_awaited && !w->priority->is_stuck\[rank\]);/return (false);/
