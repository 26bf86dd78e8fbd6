# bk-bookied/bk-gate/queue.c
# No check runs while a session's fence changes.
# test: t/unit/bookie/gate/gate_overlap.c
# case: with ZooKeeper, the fence allows for the locks in flight
# expect: no check runs while the fence changes
s/bk_fiber_cancel(&later->fiber);/continue;/
