# lib/client/index/index_format.c
# No index applies to an open ledger with lost entries.
# test: t/unit/client/log/index_rules.c
# case: the index of a parked ledger applies only to its own entries
# expect: a ledger with lost entries is read
/^bk_index_source_init_open(/,/^}/s/bk_ledger_meta_custom(m, BK_LOST_KEY) == NULL/true/
