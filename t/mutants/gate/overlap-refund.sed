# bk-bookied/bk-gate/request.c
# A call that never runs costs no growth.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a closed connection runs no more calls, and pays for none
# expect: the growth is refunded
/growth_settle/d
