# hub-sub/print/output_pause.c
# A pause withholds the messages that are not written yet.
# test: t/system/hub-sub/jobs/pause-buffers.bats
# case: a paused consumer writes no further message, and continues in order
# expect: `pause_reader $options' failed
s/if (m.topic == t) {/if (false) {/
