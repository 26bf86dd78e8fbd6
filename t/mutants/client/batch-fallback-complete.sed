# lib/client/core/add/batch_add.c
# A batch that is sent as single entries is stored only when all of them are.
# test: t/unit/client/ledger/writer_rules.c
# case: a bookie without batches must store each entry of a batch
# expect: the entry that has failed is not acknowledged
s/if (++call->stored == call->reader.header.count)/if (++call->stored == 1)/
