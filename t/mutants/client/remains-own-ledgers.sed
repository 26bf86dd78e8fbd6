# lib/client/name/retention/log_remains.c
# An interrupted deletion removes only ledgers that refer to the deleted log.
# test: t/unit/client/log/deletion_rules.c
# case: the remains of a log exclude a ledger that reuses an id
# expect: the ledger exists
s/if (bk_ledger_chain_id(&v->meta) != s->chain_id)/if (false)/
