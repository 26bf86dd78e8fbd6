# bk-bookied/bk-gate/sessions.c
# Resuming a session closes its earlier connection.
# test: t/unit/meta/meta_gate.c
# case: a write on an abandoned connection never takes effect
# expect: the old connection ends without a reply
/^gate_session_attach/,/^}/s/gate_client_close(s->client);/(void)s;/
