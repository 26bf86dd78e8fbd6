# lib/crypto/trust.c
# A key has the rights of its own line.
# test: t/unit/hub/requests/peer_keys.c
# case: a bookie grants each key the rights of its own line
# expect: the key of adder may not read
/^bk_trust_find(/,/^}/s/return (&t->lines.all\[i\])/return (t->lines.all)/
