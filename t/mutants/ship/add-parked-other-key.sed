# bk-add/writer/append/appender_send.c
# A parked ledger is continued only with the key that encrypts it.
# test: t/unit/add/appender.c
# case: a parked ledger is continued only with the same key
# expect: another key needs
s/bk_ledger_meta_number(previous, KEY_ID_KEY) !=/bk_ledger_meta_number(next, KEY_ID_KEY) !=/
