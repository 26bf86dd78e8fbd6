# bk-read/index/index_search.c
# An index that lacks a kind of key is not used.
# test: t/unit/client/log/index_rules.c
# case: an index that lacks a kind of key is not used
# expect: the entries are read
s/!bk_index_has_all_keys(m)/false/
