# bk-bookied/cluster/collection/expiry.c
# The first pass of retention recovers no ledger.
# test: t/unit/bookie/cluster/expiry_levels.c
# case: retention fences no ledger before its writer can renew its lock
# expect: the first pass contacts no bookie
/^run_pass(/,/^}/s/if (is_first)/if (is_first \&\& false)/
