# hub-sub/subscribe/ack_tracker.c
# A cumulative acknowledgement does not pass an unfinished message.
# test: t/system/hub-sub/sub-safety.bats
# case: over TCP, --ack=fd acknowledges only returned ids; without it a reset is reported
# expect: wait_until 60 lag_is 9
s/return (m->row\[m->first\].id - 1);/return (m->highest);/
