# lib/client/ledger/writer/writer_close.c
# A close marks the ledger for repair if a failed bookie lacks entries.
# test: t/unit/client/ledger/writer_rules.c
# case: a close marks the ledger if a failed bookie lacks entries
# expect: it is marked
s/^\tmark_missing_replicas(w);//
