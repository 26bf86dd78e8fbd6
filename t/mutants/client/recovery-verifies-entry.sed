# lib/client/ledger/recovery/recover_read.c
# A recovery verifies the digest of a single entry before it copies it.
# test: t/unit/client/ledger/recover_rules.c
# case: a corrupt entry without a batch is neither read nor copied
# expect: the ledger is not closed
s/rec->ledger_id, entry_id, &e->header, &e->payload));/rec->ledger_id, entry_id, \&e->header, \&e->payload) \& 0);/
