# bk-ledger/repair/copy/ledger_repair.c
# A ledger that was marked again during its repair stays marked.
# test: t/unit/client/repair/repair_rules.c
# case: a ledger that is marked again during its repair stays marked
# expect: the mark stays
s/r->ledger_id, r->mark_version);/r->ledger_id, BK_ANY_VERSION);/
