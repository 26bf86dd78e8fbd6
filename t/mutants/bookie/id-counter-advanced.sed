# bk-bookied/cluster/history/id_check.c
# A bookie advances a restored id counter past its own ledgers.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a bookie advances a restored id counter past its own ledgers
# expect: the ledger's id is not issued again
/^check(/,/^}/s/bk_id_counter_advance(tree, ids\[n\], &counter)/BK_OK/
