# bk-bookied/cluster/collection/expiry.c
# After an outage, retention fences no ledger until its writer could renew its lock.
# test: t/unit/bookie/cluster/expiry_levels.c
# case: retention fences no ledger before its writer can renew its lock
# expect: an early pass fences no writer
/^run_pass(/,/^}/s/now - e->connected < LOCK_GRACE/false/
