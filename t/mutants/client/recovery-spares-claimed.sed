# lib/client/ledger/recovery/recover.c
# Closing a parked ledger that is due does not fence a writer that has claimed it.
# test: t/unit/client/ledger/recover_rules.c
# case: a due ledger that a writer has claimed is not fenced
# expect: the ledger stays open
s/\*status = BK_EHELD;/;/
