# bk-bookied/bk-gate/link.c
# Resuming a session does not reset the limit on its ephemeral nodes.
# test: t/unit/meta/gate_link.c
# case: a limited key's total of locks survives a resumption
# expect: the bounds of both links are added
s/s->inherited + ample/ample/
