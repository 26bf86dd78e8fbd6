# lib/meta/chain/chain.c
# A named log is changed only at the version that was read.
# test: t/unit/meta/chain.c
# case: a commit changes a chain atomically
# expect: a stale version is rejected
s/\.version = at->version,/.version = BK_ANY_VERSION,/
