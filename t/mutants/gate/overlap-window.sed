# bk-bookied/bk-gate/connection.c
# A key has a limited number of calls in flight.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a key has a limited number of calls in flight
# expect: the calls in the queue
s/nrequests >= KEY_REQUESTS/nrequests >= 2 * KEY_REQUESTS/
