# bk-ledger/repair/copy/ledger_repair.c
# A ledger stays marked if its repair has failed.
# test: t/unit/client/repair/replicate.c
# case: without a spare, a repair fails or waits for the bookie
# expect: the mark stays
s/if (status != BK_OK || !r->marked)/if (!r->marked)/
s/^\tstatus = bk_underrep_unmark(/\tif (status != BK_OK) { (void)bk_underrep_unmark(r->c->tree, r->ledger_id, r->mark_version); return (status); }\n&/
