# bk-read/bk-web/access.c
# bk-web listens on no TCP address but loopback.
# test: t/system/bk-web/access.bats
# case: only loopback and the token admit a query
# expect: the address 0.0.0.0:0 was accepted
s/if (!is_loopback(host))/if (false)/
