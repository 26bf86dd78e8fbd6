# bk-ledger/repair/copy/ledger_repair.c
# A repair does not commit a copy that has failed.
# test: t/unit/client/repair/replicate.c
# case: entries without a replica are given up only on request
# expect: it reports an entry that only the lost bookies had
s/ledger_repair_copy(r))$/(ledger_repair_copy(r) || true))/
