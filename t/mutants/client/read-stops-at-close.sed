# lib/client/ledger/reader/reader_range.c
# A reader returns no entry beyond the end of a closed ledger.
# test: t/unit/client/ledger/recover_rules.c
# case: an entry that a recovery has dropped is never read
# expect: the read stops at the end of the ledger
s/else if (last > r->lac && o->unconfirmed && r->closed)/else if (false)/
s/if (r->closed && r->range.last > r->lac)/if (false)/
