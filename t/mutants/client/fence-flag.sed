# lib/client/core/lac.c
# The first request of a recovery fences the bookies.
# test: t/unit/client/ledger/recover_rules.c
# case: the first request of a recovery fences each bookie
# expect: the bookie is fenced
s/req.flags = BK_REQ_FENCE | BK_REQ_KEY;/req.flags = BK_REQ_KEY;/
