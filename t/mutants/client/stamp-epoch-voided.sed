# lib/client/index/index_stamp.c
# Voiding the stamps changes the epoch.
# test: t/unit/client/log/index_rules.c
# case: a stamp is not trusted after it was voided
# expect: the ledger is opened
s/forced->version,/0,/
