# lib/meta/chain/chain.c
# A named log and its last page are read at one version.
# test: t/unit/meta/chain.c
# case: a read returns a consistent record and page
# expect: read during a concurrent append
s/&& at->version == before//
