# bk-ledger/admission/admit.c
# No log belongs to two admitted machines.
# test: t/system/bk-ledger/admission.bats
# case: a name whose logs overlap those of an admitted one is refused
# expect: run -73 admit b a
s/bk_admitted_overlap(l, r->name)/NULL/
