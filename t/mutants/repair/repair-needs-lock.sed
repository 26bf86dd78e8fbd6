# bk-ledger/repair/copy/ledger_repair.c
# A repair replaces no bookie without the lock.
# test: t/unit/client/repair/replicate.c
# case: Apache's repair lock prevents a replacement, but no refill
# expect: a replacement needs the lock
s/r->targets\[i\] != NULL && !r->locked &&/false \&\&/
