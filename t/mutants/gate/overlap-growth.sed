# bk-bookied/bk-gate/queue.c
# A key's limit on growth counts its calls in flight.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the limit on growth counts the calls in flight
# expect: the states of the calls
s/^\tr->checked_at = .*/& growth_settle(\&r->account->growth, r->claim, BK_EVERSION);/
