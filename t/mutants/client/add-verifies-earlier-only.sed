# lib/client/core/add/add_pipeline.c
# A read of the metadata confirms only the connections that preceded it.
# test: t/unit/client/ledger/writer_rules.c
# case: a read of the metadata confirms no later connection
# expect: the second entry is not acknowledged
s/if (p->members\[i\].connected_at <= time)/if (true)/
