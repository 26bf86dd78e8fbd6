# bk-ledger/repair/copy/ledger_repair.c
# A repair syncs with the metadata store before it checks a ledger.
# test: t/unit/client/repair/repair_rules.c
# case: neither a repair nor a move trusts metadata without a sync
# expect: the repair fails
s/(status = bk_node_sync(r->c->tree->meta, path)) == BK_OK/true/
