# bk-ledger/repair/copy/fragment_copy.c
# A copy that has skipped an entry fails.
# test: t/unit/client/repair/repair_rules.c
# case: a copy fails if it has skipped an unreadable entry
# expect: the copy fails
s/p->failure != BK_OK ? p->failure : p->skipped/p->failure/
