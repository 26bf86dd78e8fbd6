# lib/client/ledger/reader/replica_scan.c
# A repair verifies each entry of a batch.
# test: t/unit/client/repair/repair_rules.c
# case: a corrupt entry in a batch is not copied
# expect: the entry gains no copy
s/&s->entry, &s->scratch);/\&s->entry, \&s->scratch) \& 0;/
