# bk-ledger/repair/copy/ledger_repair.c
# A repair recovers an open ledger only after the grace period.
# test: t/unit/client/repair/replicate.c
# case: an open ledger with a lost member is left to its running writer
# expect: the repair waits for the writer
s/if (closing && left <= 0)/if (closing)/
