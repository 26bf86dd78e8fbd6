# bk-read/index/index_search.c
# The entries after the indexed part of an open ledger are read.
# test: t/unit/client/log/index_rules.c
# case: the index of a parked ledger applies only to its own entries
# expect: a later entry is read
s/v.is_indexed && meta->state == BK_LEDGER_CLOSED ?/v.is_indexed ?/
