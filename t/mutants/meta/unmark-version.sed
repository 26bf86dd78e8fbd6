# lib/meta/ledger/mark_node.c
# An under-replication mark is removed only at the version that was repaired.
# test: t/unit/meta/underrep.c
# case: marks are created, merged, listed and deleted
# expect: a stale version does not delete the mark
/^bk_underrep_unmark(/,/^}/s/path, version)/path, BK_ANY_VERSION)/
