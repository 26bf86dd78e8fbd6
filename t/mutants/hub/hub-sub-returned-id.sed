# hub-sub/print/output_ack.c
# With --ack=fd, a message is acknowledged only after its id is returned.
# test: t/system/hub-sub/unacknowledged.bats
# case: a message is not acknowledged unless it is synced, read or processed
# expect: [ "$(hub-sub -s y -c 1 --drain t)" = 1 ]
/^output_acknowledge_complete/,/^}/s/if (o->ack == ACK_FD || /if (/
