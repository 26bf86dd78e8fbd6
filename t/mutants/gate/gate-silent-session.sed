# bk-bookied/bk-gate/sessions.c
# A gate ends a session that stays silent for its timeout.
# test: t/unit/meta/meta_gate.c
# case: only a silent session expires
# expect: the silent one is released
s/(s->silence += GATE_TICK) > s->timeout/s->silence > s->timeout/
