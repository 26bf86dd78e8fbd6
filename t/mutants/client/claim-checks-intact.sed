# lib/client/ledger/writer/writer_park.c
# A ledger that a repair wants closed is not claimed.
# test: t/unit/client/ledger/writer_rules.c
# case: a parked ledger that a repair wants closed is not claimed
# expect: the check fails
s/ || !is_intact(c, m)//
