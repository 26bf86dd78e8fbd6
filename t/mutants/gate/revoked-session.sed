# bk-bookied/bk-gate/sessions.c
# A revocation ends the key's sessions.
# test: t/system/bk-gate/revocation.bats
# case: a revocation frees the locks of a session without a connection
# expect: the session has only expired
s/gate_is_revoked(s->gate, s->account->key)/false/
