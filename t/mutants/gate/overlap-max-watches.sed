# bk-bookied/bk-gate/queue.c
# A key's limit on watches counts its calls in flight.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the limit on watches counts the calls in flight
# expect: the replies
s/ + r->account->watches_in_store//
