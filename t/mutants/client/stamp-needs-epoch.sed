# bk-read/index/index_search.c
# A stamp is not trusted if the epoch cannot be read.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted if the epoch cannot be read
# expect: the ledger is opened
s/s->has_epoch = epoch.is_valid/s->has_epoch = true/
