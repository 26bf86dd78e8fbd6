# bk-ledger/cluster/protect.c
# Protect locks out a running program only with --force.
# test: t/unit/client/repair/password_rules.c
# case: protect does not lock out a running program
# expect: the command fails
s/return (p->running.n > 0 || /return (/
