# bk-bookied/cluster/collection/in_use.c
# A failure to read the named logs ends the pass.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a ledger is kept if the named logs cannot be listed
# expect: the ledger is kept
/^skip_unreadable(/,/^}/s/status == BK_EINVAL ?/status != BK_OK ?/
