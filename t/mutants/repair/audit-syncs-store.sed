# bk-ledger/repair/service/audit.c
# An audit syncs with the metadata store before it lists the bookies.
# test: t/unit/client/repair/repair_rules.c
# case: an audit syncs before it reads any metadata
# expect: the first request is a sync
s/(status = bk_node_sync(meta, a->tree->root)) != BK_OK/false/
