# bk-ledger/repair/copy/copy_commit.c
# A repair changes the metadata only while it has the lock.
# test: t/unit/client/repair/repair_rules.c
# case: a copy is not committed without the repair lock
# expect: the commit fails
s/status = bk_underrep_check_lock(k->c->tree, k->ledger_id);/status = BK_OK;/
