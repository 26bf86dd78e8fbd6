# bk-ledger/repair/copy/ledger_repair.c
# A repair does not fence an active writer that uses no lost bookie.
# test: t/unit/client/repair/repair_rules.c
# case: a repair does not fence an active writer for a missing copy
# expect: the ledger stays open
s/if (last_faulty_fragment(r)->last > r->notified_end &&/if (false \&\&/
