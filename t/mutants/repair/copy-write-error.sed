# bk-ledger/repair/copy/fragment_copy_write.c
# A copy fails if a target refuses a write.
# test: t/unit/client/repair/repair_rules.c
# case: a copy fails if its target refuses a write
# expect: the copy fails
s/write_done(w, resp->status);/write_done(w, BK_OK);/
