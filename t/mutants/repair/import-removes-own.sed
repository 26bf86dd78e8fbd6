# bk-ledger/transfer/staging.c
# An import removes only the ledgers of the interrupted import.
# test: t/unit/client/log/staging_faults.c
# case: discarding an import spares other imports and published logs
# expect: the other import is published
s/bk_ledger_chain_id(&v->meta) != st->chain_id ||/false ||/
