# lib/client/ledger/writer/writer_change.c
# A writer remembers that the outcome of its ensemble change is unknown.
# test: t/unit/client/ledger/writer_rules.c
# case: an ensemble change whose request is lost is repeated
# expect: the writer continues
s/w->change.unknown = true;//
