# lib/client/hub/receive/hub_restore.c
# After a restore, a worker with unfinished jobs acknowledges none of the new ones.
# test: t/system/hub-sub/restore.bats
# case: a consumer with an unfinished job fails after a restore, and acknowledges nothing
# expect: wait_until 60 grep -q "orders: $name: the cluster was restored" $name.log
s/return (holds_jobs);/return (false);/
