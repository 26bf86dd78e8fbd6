# bk-bookied/bk-gate/queue.c
# Only the first call of a queue is refused.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a refusal that an earlier call lifts is not sent
# expect: the replies
s/status != BK_OK && r->is_provisional/false/
