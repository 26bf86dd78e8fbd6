# bk-bookied/bk-gate/link.c
# A ticket is bound to the client's key.
# test: t/unit/meta/gate_link.c
# case: a ticket is valid only for its key and its session
# expect: another key is refused
s/s->account->key, BK_PUBLIC_KEY/s->account->key, 0/
