# bk-read/bk-web/access.c
# A query on a Unix socket needs the header that another site's page cannot send.
# test: t/system/bk-web/access.bats
# case: only loopback and the token admit a query
# expect: expected the refusal 403
s/if (token == nullptr)/if (token == nullptr \&\& a->token[0] != 0)/
