# lib/client/ledger/reader/reader_unit.c
# A reader verifies the digest of a single entry.
# test: t/unit/client/ledger/recover_rules.c
# case: a corrupt entry without a batch is neither read nor copied
# expect: a read stops before it
s/&u->single.header, &u->single.payload));/\&u->single.header, \&u->single.payload) \& 0);/
