# bk-ledger/transfer/staging.c
# An import that another one has superseded is not published.
# test: t/unit/client/log/staging_faults.c
# case: a superseded import does not disturb its successor
# expect: it is not published
s/\.path = marker, .version = st->version}/.path = marker, .version = BK_ANY_VERSION}/
