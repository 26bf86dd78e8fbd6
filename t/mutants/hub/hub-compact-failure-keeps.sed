# hub-relay/index/reclaim.c
# The next pass does not delete the ledgers of a failed compaction.
# test: t/unit/hub/log/hub_space.c
# case: consumed ledgers are deleted while the disks are full
# expect: the subscriber gets the whole backlog
/^compact(/,/^}/{/r->nobsolete = 0;/d}
