# lib/client/ledger/reader/reader.c
# A reader takes the LAC of the bookies, and not their last entry, as confirmed.
# test: t/unit/client/ledger/reader.c
# case: an open ledger is read up to its LAC with protocol v2
# expect: delivery stops at the known LAC
s/bk_reader_raise_lac(r, result.lac);/bk_reader_raise_lac(r, result.last_stored);/
