# lib/client/core/add/batch_add.c
# A batch that is sent as single entries fails if one of them fails.
# test: t/unit/client/ledger/writer_rules.c
# case: a bookie without batches must store each entry of a batch
# expect: the entry that has failed is not acknowledged
s/^\tif (resp->status != BK_OK) {/\tif (false) {/
