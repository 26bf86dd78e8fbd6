# lib/meta/gate/gate_session.c
# A refusal by another cluster at a learnt address does not end a client.
# test: t/system/bk-gate/learning.bats
# case: a learnt server that now belongs to another cluster is skipped
# expect: failed with status 77
s/(!m->hosts.is_learnt || has_answered(m))/true/
