# lib/client/worker/job.c
# A job whose dead letter cannot be stored stays unacknowledged.
# test: t/system/hub-sub/sub-safety.bats
# case: a message stays unacknowledged until its dead letter is sure to be retained
# expect: lag_is 1
s/may_proceed, on_move_failed, on_moved/may_proceed, (void *)on_moved, on_moved/
