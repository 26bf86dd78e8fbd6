# lib/client/core/add/add_pipeline.c
# A stopped writer acknowledges no further entry.
# test: t/unit/client/ledger/writer_rules.c
# case: a verification that ends after giving up acknowledges nothing
# expect: no further entry is acknowledged
s/while (p->units.head < p->units.end && !p->stopped)/while (p->units.head < p->units.end)/
/assert(!p->stopped);/d
