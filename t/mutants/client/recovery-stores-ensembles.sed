# lib/client/ledger/recovery/recover_close.c
# A recovery stores the ensembles to which it has written.
# test: t/unit/client/ledger/recover_rules.c
# case: a recovery stores the replacement of a failed bookie
# expect: the failed bookie is not listed
s/i < rec->nchanged; i++/false; i++/
