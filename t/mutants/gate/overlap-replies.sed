# bk-bookied/bk-gate/queue.c
# Replies keep the order of the calls.
# test: t/unit/bookie/gate/gate_overlap.c
# case: later replies and their events wait for a write that is repeated
# expect: the replies
/^on_result/,/^}/s/gate_request_append(r, &f);/gate_client_send(c, \&f);/
