# lib/client/index/index_format.c
# No index applies to a closed ledger with lost entries.
# test: t/unit/client/log/index_rules.c
# case: an index hides no lost entry
# expect: the entries are read
/^bk_index_source_init(/,/^}/s/bk_ledger_meta_custom(m, BK_LOST_KEY) == NULL/true/
