# bk-bookied/bk-gate/sessions.c
# A revocation drops the calls that are not in the store.
# test: t/unit/bookie/gate/gate_overlap.c
# case: a revocation drops the calls that are not in the store
# expect: the connection ends first
/^end_if_revoked/,/^}/s/end_if_live(s);/(void)s;/
