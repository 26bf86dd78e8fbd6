# lib/client/index/index_stamp.c
# A forced deletion changes the epoch.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted after a forced deletion
# expect: the ledger is opened
s/forced->cversion/0/
