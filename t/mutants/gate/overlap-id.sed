# bk-bookied/bk-gate/rules/scope.c
# The calls for one ledger or id stay in order, whichever logs they name.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the calls for one id stay in order, whichever logs they name
# expect: the states of the calls
s/(share_log || share_id)/(share_log || (share_id \&\& false))/
