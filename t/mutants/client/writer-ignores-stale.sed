# lib/client/ledger/writer/writer.c
# A writer ignores metadata that is older than its own.
# test: t/unit/client/ledger/request_faults.c
# case: a writer ignores outdated metadata, and keeps its first error
# expect: an older version has no effect
s/if (status == BK_OK && version < w->version)/if (false)/
