# bk-bookied/bk-gate/client.c
# A session ends only after the calls that precede its BYE.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a session ends only after the calls that precede its BYE
# expect: both logs are created
s/if (TAILQ_EMPTY(&c->queue))/if (true)/
