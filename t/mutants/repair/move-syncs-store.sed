# bk-ledger/repair/copy/ledger_move.c
# A move syncs with the metadata store before it checks a ledger.
# test: t/unit/client/repair/repair_rules.c
# case: neither a repair nor a move trusts metadata without a sync
# expect: the move fails
s/status = bk_node_sync(tree->meta, tree->root);/status = BK_OK;/
