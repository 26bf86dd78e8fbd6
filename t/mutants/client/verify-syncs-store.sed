# lib/client/ledger/writer/writer_verify.c
# A writer syncs with the metadata store before it trusts that its ledger is open.
# test: t/unit/client/ledger/writer_rules.c
# case: a new connection does not count while the store's sync fails
# expect: nothing is acknowledged
s/if (bk_node_sync(tree->meta, tree->root) != BK_OK)/if (false)/
