# lib/client/ledger/reader/reader_tail.c
# Copies confirm an entry only if the metadata is unchanged after they were read.
# test: t/unit/client/ledger/reader_tail.c
# case: copies do not count if a recovery has begun meanwhile
# expect: only safe entries are confirmed
s/if (r->version != version)/if (r->version < version)/
