# lib/daemon/admission/follow.c
# A daemon's copy of the list keeps the revocations.
# test: t/system/bk-ledger/admission.bats
# case: a bookie restores a revocation that the metadata store has lost
# expect: prints_nothing bk-ledger admit
s/(void)bk_admitted_load(a->file, &a->list);//
