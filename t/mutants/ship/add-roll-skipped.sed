# bk-add/writer/append/appender_send.c
# An entry that does not continue the range of its ledger starts another.
# test: t/unit/add/appender.c
# case: an entry that does not continue its ledger starts another
# expect: it has a new ledger
s/(a->roll_deferred || needs_ledger(a))/(a->roll_deferred)/
