# bk-bookied/bk-gate/queue.c
# A key's limit on logs counts its creations in flight.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the limit on logs counts the creations of all connections
# expect: the number of logs
s/if (may_exceed_logs(r) ||/if ((may_exceed_logs(r) \&\& false) ||/
