# lib/daemon/admission/follow.c
# The grants in an old copy of the store give no rights back.
# test: t/system/bk-ledger/restored-rights.bats
# case: a gate withdraws the rights that an old copy of the store gives back
# expect: run -77 on web
s/return (has_begun_anew(a, stored) ?/return (true ?/
