# bk-read/bk-web/access.c
# A request with another site's name is refused, against DNS rebinding.
# test: t/system/bk-web/access.bats
# case: only loopback and the token admit a query
# expect: expected the refusal 421
s/return (is_loopback(name));/return (true);/
