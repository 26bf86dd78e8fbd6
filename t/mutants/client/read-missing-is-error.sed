# lib/client/ledger/reader/reader_range.c
# A missing confirmed entry is an error, and not the end of the ledger.
# test: t/unit/client/ledger/reader.c
# case: entries can be read from one specific bookie
# expect: a read from one bookie fails at a missing entry
s/range->to_the_end && f->entry_id > r->lac && absent/absent/
