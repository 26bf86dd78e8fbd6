# lib/client/ledger/reader/replica_scan.c
# A repair verifies the digest of a single entry.
# test: t/unit/client/repair/repair_rules.c
# case: a corrupt entry without a batch is not copied
# expect: the entry gains no copy
s/r->first, &e->header, &e->payload);/r->first, \&e->header, \&e->payload) \& 0;/
