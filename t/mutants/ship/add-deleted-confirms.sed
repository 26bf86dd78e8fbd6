# bk-add/writer/append/appender_attempt.c
# The entries in flight to a deleted ledger are sent again.
# test: t/unit/add/appender.c
# case: a deleted ledger confirms none of the entries in flight
# expect: nothing is confirmed
s/status == BK_OK ? last : -1/last/
