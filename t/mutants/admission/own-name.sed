# lib/crypto/rights.c
# The right own covers only the peer's logs.
# test: t/unit/base/rights.c
# case: own covers the logs that are named after the peer
# expect: 'web.a.bc' is not allowed
s/return (strcmp(rest, host) == 0);/return (strncmp(rest, host, strlen(host)) == 0);/
