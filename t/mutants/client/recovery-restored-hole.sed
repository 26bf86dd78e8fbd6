# lib/client/ledger/recovery/recover_read.c
# The recovery of a restored ledger reads on until each bookie lacks an entry.
# test: t/unit/client/ledger/recover_rules.c
# case: a restored ledger is not closed at or across a hole
# expect: the ledger is not closed
s/if (may_be_hole(rec))/if (false)/
