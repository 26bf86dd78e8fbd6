# bk-read/bk-web/access.c
# A query on TCP needs the whole token.
# test: t/system/bk-web/access.bats
# case: only loopback and the token admit a query
# expect: expected the refusal 403
s/sodium_memcmp(token, a->token, TOKEN_LENGTH)/sodium_memcmp(token, a->token, TOKEN_LENGTH - 1)/
