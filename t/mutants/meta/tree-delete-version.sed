# lib/meta/ledger/tree.c
# A conditional deletion passes its version to the store.
# test: t/unit/meta/underrep.c
# case: marks are created, merged, listed and deleted
# expect: a stale version does not delete the mark
/^bk_tree_delete(/,/^}/s/\.version = version/.version = BK_ANY_VERSION/
