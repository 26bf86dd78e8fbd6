# bk-bookied/bk-gate/queue.c
# With ZooKeeper, a session's fence allows for its locks in flight.
# test: t/unit/bookie/gate/gate_overlap.c
# case: with ZooKeeper, the fence allows for the locks in flight
# expect: the reservation covers them
/^has_lock_room/,/^}/s/c->locks_in_store + //
