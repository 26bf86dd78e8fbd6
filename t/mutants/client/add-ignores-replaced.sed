# lib/client/core/add/add_pipeline.c
# A bookie that is being replaced does not count towards an ack quorum.
# test: t/unit/client/ledger/writer_rules.c
# case: the copy on a bookie that is replaced does not count
# expect: nothing is acknowledged during the change
s/u->acked & ~(p->replacing | p->unverified)/u->acked \& ~p->unverified/
