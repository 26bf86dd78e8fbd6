# bk-bookied/store/store_limbo.c
# A ledger that has lost its state enters limbo.
# test: t/unit/bookie/files/file_loss.c
# case: a ledger that has entries but no master key enters limbo
# expect: the ledger is in limbo
/^save_limbo(/,/^}/s/l->key != 0 && !l->limbo/!l->limbo/
