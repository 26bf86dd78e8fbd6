# hub-sub/print/output_ack.c
# A message is acknowledged only after all of it has left hub-sub.
# test: t/system/hub-sub/unacknowledged.bats
# case: a message is not acknowledged unless it is synced, read or processed
# expect: lag_is 3
s/m->end > (uint64_t)taken ||/false ||/
