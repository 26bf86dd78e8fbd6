# bk-add/writer/append/appender_attempt.c
# The entries that a recovered ledger has are not sent again.
# test: t/unit/add/appender.c
# case: after a failure, only the entries that the ledger lacks are resent
# expect: the stored entries are confirmed
s/status == BK_OK ? last : -1/-1/
