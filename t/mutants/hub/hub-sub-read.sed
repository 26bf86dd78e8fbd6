# hub-sub/print/output_ack.c
# A message that is written to a pipe is acknowledged only after it is read.
# test: t/system/hub-sub/early-exit.bats
# case: head consumes nothing that it has read ahead, and a warning names -c
# expect: lag_is 100
s/taken = o->ack == ACK_READ || o->recalls ?/taken = false ?/
