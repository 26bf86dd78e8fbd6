# lib/client/index/index_format.c
# A parked ledger's index is not used for another ledger with that id.
# test: t/unit/client/log/index_rules.c
# case: the index of a parked ledger applies only to its own entries
# expect: another ledger with that id is read
s/now->ctime_ms == earlier->ctime_ms/true/
