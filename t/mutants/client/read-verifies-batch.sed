# lib/client/ledger/reader/reader_range.c
# A reader verifies each entry of a batch.
# test: t/unit/client/ledger/recover_rules.c
# case: a corrupt entry in a batch is neither read nor copied
# expect: a read stops before it
s/(&r->digester, e, &r->scratch));/(\&r->digester, e, \&r->scratch) \& 0);/
