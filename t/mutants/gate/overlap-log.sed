# bk-bookied/bk-gate/rules/scope.c
# The calls for one log stay in order.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the calls for one log stay in order
# expect: the states of the calls
s/(share_log || share_id)/((share_log \&\& false) || share_id)/
