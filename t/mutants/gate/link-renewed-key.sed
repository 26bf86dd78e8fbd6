# lib/meta/gate/gate_session.c
# A client with a lost write abandons its ticket only after the session's end.
# test: t/unit/meta/gate_link.c
# case: a client with a new key awaits the end of a session that may still write
# expect: the old one has ended first
s/!m->has_lost_write ||/true ||/
