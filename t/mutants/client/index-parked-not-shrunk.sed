# lib/client/index/index_format.c
# A parked ledger's index is not used after the ledger has shrunk.
# test: t/unit/client/log/index_rules.c
# case: the index of a parked ledger applies only to its own entries
# expect: a ledger that has shrunk is read
s/(has_grown || is_unchanged)/true/
