# bk-bookied/bk-gate/rules/scope.c
# A call that has no single log waits for all earlier calls.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a call without a log waits for the earlier ones, and holds up the later
# expect: the states of the calls
s/a->is_exclusive || b->is_exclusive/a->is_exclusive/
