# hub-relay/delivery/window.c
# A sole consumer gets no message during a pause.
# test: t/unit/hub/delivery/hub_order.c
# case: a pause survives a crash and new preferences, and ends in time
# expect: a sole consumer gets nothing
s/a->paused || a->is_halted ||/a->paused ||/
