# lib/loop/conn/secure_policy.c
# A client accepts only the key of the server that it has dialled.
# test: t/unit/hub/requests/peer_keys.c
# case: a client refuses a server that has the key of another peer
# expect: it refuses the bookie
/^bk_secure_is_trusted(/,/^}/s/if (s->how->accepts)/if (true)/
