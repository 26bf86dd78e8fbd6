# lib/client/ledger/reader/reader_range.c
# A reader returns no entry beyond the LAC unless it is asked to.
# test: t/unit/client/ledger/reader_batches.c
# case: delivery stops at the LAC in the middle of a batch
# expect: the read ends with the expected status
s/ || (last > r->lac && !o->unconfirmed))/)/
