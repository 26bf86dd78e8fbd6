# lib/client/name/lock/lock_probe.c
# An abandoned lock is released only if no writer has taken it since.
# test: t/unit/client/log/lock_rules.c
# case: the release of an abandoned lock spares a new owner
# expect: the new owner keeps the lock
s/\.version = p->chain_version}/.version = BK_ANY_VERSION}/
