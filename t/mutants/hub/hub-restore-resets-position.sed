# lib/client/hub/receive/hub_restore.c
# After a restore, a consumer does not skip the new messages that have the ids of lost ones.
# test: t/system/hub-sub/restore.bats
# case: a consumer with an unfinished job fails after a restore, and acknowledges nothing
# expect: printed_once print lost 5 new 30
/s->seen = s->consumed = s->reported = 0;/d
