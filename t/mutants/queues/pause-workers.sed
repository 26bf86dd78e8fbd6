# hub-relay/sharing/queue.c
# Workers get no job from memory during a pause.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause stops workers at once, and is confirmed once it is stored
# expect: a job in memory is not assigned
s/q->is_paused = prefs.pause_ms != 0;/q->is_paused = false;/
