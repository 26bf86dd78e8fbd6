# lib/client/name/retention/named_log_retention.c
# A ledger that states an impossible size makes no older ledger expire.
# test: t/system/bk-ledger/bad-ledgers.bats
# case: an impossible length makes no older ledger expire
# expect: b-2 b-3 b-4
s/s->has_false_size ? 0 : end.length/end.length/
