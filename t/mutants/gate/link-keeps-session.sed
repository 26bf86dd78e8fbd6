# lib/meta/zk/zk_link.c
# A gate ends a session only if its client asks.
# test: t/unit/meta/gate_link.c
# case: a gate that resumes a session too late does not end it
# expect: it keeps its lock
s/m->ends_session ? SHUT_RD : SHUT_RDWR/SHUT_RD/
