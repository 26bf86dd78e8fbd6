# bk-bookied/bk-gate/queue.c
# A provisional verdict expires when the rights change.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a provisional verdict expires when rights change
# expect: the replies
s/r->rights_epoch != bk_trust_epoch(c->gate->conns.trust)/c == nullptr/
