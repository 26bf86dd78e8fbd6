# lib/client/ledger/writer/writer_create.c
# A new writer confirms its ledger after it has connected to the bookies.
# test: t/unit/client/ledger/writer_verify.c
# case: acknowledgements on a new connection wait for a metadata check
# expect: no entry is acknowledged while the metadata is unreachable
s/(\*w)->pipeline.verified_at = cr.began;//
