# lib/crypto/tls_session.c
# A client accepts only a certificate for the host that it has dialled.
# test: t/system/bk-bookied/tls-identity.bats
# case: a client refuses the valid certificate of another host
# expect: expected exit code 77
s/bk_ssl.SSL_set1_host(s->ssl, host) != 1/false/
