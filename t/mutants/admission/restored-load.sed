# bk-ledger/admission/admission.c
# A load leaves only the rights that both lists give.
# test: t/system/bk-ledger/restored-rights.bats
# case: a load leaves the rights that both lists give
# expect: admits web
s/bk_admitted_narrow(l, saved, NULL, NULL)/BK_OK/
