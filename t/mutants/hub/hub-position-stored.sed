# hub-relay/shard/state/positions.c
# Delivery counts a consume position as saved only after it is stored.
# test: t/unit/hub/delivery/hub_window.c
# case: a window of 4096 that is fixed bounds the repeats after a crash
# expect: the simulator found no fault
s/(struct pending_position){ticket,/(struct pending_position){0,/
