# bk-bookied/bk-gate/connection.c
# An event follows the reply that has set its watch.
# test: t/unit/bookie/gate/gate_overlap.c
# case: later replies and their events wait for a write that is repeated
# expect: the replies
/^send_event/,/^}/s/if (r != nullptr)/if (false)/
