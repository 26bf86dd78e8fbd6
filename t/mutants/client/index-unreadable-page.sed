# bk-read/index/index_search.c
# An index is not used if one of its pages cannot be read.
# test: t/unit/client/log/index_rules.c
# case: an index with an unreadable page is not used
# expect: the entries are read
s/bk_index_table_fini(&segment->table);/(void)0;/
