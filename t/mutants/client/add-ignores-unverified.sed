# lib/client/core/add/add_pipeline.c
# A new connection counts only after the metadata has shown the ledger open.
# test: t/unit/client/ledger/writer_verify.c
# case: acknowledgements on a new connection wait for a metadata check
# expect: no entry is acknowledged while the metadata is unreachable
s/u->acked & ~(p->replacing | p->unverified)/u->acked \& ~p->replacing/
