# lib/client/ledger/writer/writer_close.c
# A writer that gives up does not close while the stored ensemble is unknown.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer that gives up during an unknown change closes nothing
# expect: the ledger stays open
s/ || w->change.running || w->change.unknown)/ || w->change.running)/
s/ && !w->change.unknown);/);/
