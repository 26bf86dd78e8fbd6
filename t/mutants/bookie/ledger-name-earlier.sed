# bk-bookied/server/ledger_name.c
# A lookup that began before a request does not prove the absence of its ledger.
# test: t/unit/bookie/server/ledger_name.c
# case: a request does not take the absence from an earlier lookup
# expect: the later request finds the ledger
s/s->began < arrival/s->began < arrival \&\& false/
