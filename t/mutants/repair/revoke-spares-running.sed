# bk-ledger/cluster/rekey.c
# Revoke locks out a running program only with --force.
# test: t/unit/client/repair/password_rules.c
# case: revoke does not lock out a running program
# expect: revoke fails
s/r->running.n == 0 && //
