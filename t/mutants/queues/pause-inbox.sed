# lib/api/topics/pause.c
# A pause withholds the messages in a library subscription's buffers.
# test: t/system/hub-sub/jobs/pause-buffers.bats
# case: a library subscription returns no message in a pause, and continues in order
# expect: arrives in the pause
s/s->inbox.is_current = false;/(void)s;/
