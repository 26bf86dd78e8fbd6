# lib/daemon/admission/follow.c
# An earlier version of the list gives no rights back.
# test: t/system/bk-ledger/restored-rights.bats
# case: a gate withdraws the rights that an old copy of the store gives back
# expect: run -77 on web
s/stored->version <= a->list.version/false/
