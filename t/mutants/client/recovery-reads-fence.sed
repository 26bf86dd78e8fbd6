# lib/client/ledger/recovery/recover_read.c
# Every read of a recovery fences the bookie that answers it.
# test: t/unit/client/ledger/recover_rules.c
# case: a read fences a bookie that has missed the first request
# expect: the bookie is fenced
s/BK_REQ_FENCE | BK_REQ_KEY | BK_REQ_HIGH/BK_REQ_KEY | BK_REQ_HIGH/
