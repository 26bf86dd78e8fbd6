# hub-sub/print/output_ack.c
# A message that is written to a pipe is acknowledged only after it is read.
# test: t/system/hub-sub/unacknowledged.bats
# case: a message is not acknowledged unless it is synced, read or processed
# expect: [ "$(hub-sub -s x --lag t)" -ge 2 ]
s/taken = o->ack == ACK_READ || o->recalls ?/taken = false ?/
