# lib/crypto/rights.c
# A name that contains a NUL matches no pattern.
# test: t/unit/base/rights.c
# case: no pattern covers a name that is empty or contains a NUL
# expect: the text before a NUL does not count
/^covers(/,/^}/s/memchr(name\.data, '\\0', name\.len) != NULL/false/
