# bk-ledger/transfer/staging.c
# An import that another one has superseded changes nothing.
# test: t/unit/client/log/staging_faults.c
# case: a superseded import does not disturb its successor
# expect: its successor is published
s/st->version, NULL);/BK_ANY_VERSION, NULL);/
