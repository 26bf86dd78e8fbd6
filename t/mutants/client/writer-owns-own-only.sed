# lib/client/ledger/writer/writer.c
# A writer does not change a ledger that another writer has claimed or replaced.
# test: t/unit/client/ledger/request_faults.c
# case: a writer stops when another client adds custom metadata
# expect: the writer fails
s/ || !same_custom(&w->meta, m))/)/
