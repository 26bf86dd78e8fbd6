# lib/meta/ledger/ledger_walk.c
# A list of all ledgers follows a sync with the metadata store.
# test: t/unit/meta/ledger_walk.c
# case: any error except a deleted directory ends a walk
# expect: the result after error 3
/^walk_directory(/,/^}/s/bk_node_begin_sync(meta, w->tree->root)/NULL/
/^walk_directory(/,/^}/s/bk_node_end(meta, sync)/BK_OK/
