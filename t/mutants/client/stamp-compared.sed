# bk-read/index/index_search.c
# A ledger is ruled out only if the stamp of its index is current.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted after it was voided
# expect: the ledger is opened
s/bk_index_stamp_get(m) == bk_index_stamp(&segment->table, s->epoch)/true/
