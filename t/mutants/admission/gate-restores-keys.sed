# lib/daemon/admission/follow.c
# Older metadata locks out no machine that a gate knows.
# test: t/system/bk-gate/outages.bats
# case: a gate admits the machines again that older metadata lacks, but no revoked one
# expect: the machine is locked out
s/return (a->is_gate ? bk_admitted_merge/return (false ? bk_admitted_merge/
