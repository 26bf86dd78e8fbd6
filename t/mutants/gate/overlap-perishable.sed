# bk-bookied/bk-gate/queue.c
# A new fragment is checked again if it has waited for earlier calls.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a provisional verdict expires if it is perishable
# expect: the replies
s/r->verdict.is_perishable ||//
