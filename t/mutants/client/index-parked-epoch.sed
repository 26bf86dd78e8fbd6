# bk-read/index/index_search.c
# A parked ledger's index is used only in its own epoch.
# test: t/unit/client/log/index_rules.c
# case: the index of a parked ledger ends with its epoch
# expect: the entries are read
s/(segment->is_parked && !is_of_epoch)/false/
