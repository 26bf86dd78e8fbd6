# lib/client/name/lock/lock_owner.c
# A lock owner in another pid namespace is not presumed dead.
# test: t/unit/client/log/lock_rules.c
# case: an unused process id proves only a local writer dead
# expect: one in another namespace may run
s/if (!same_scope &&$/if (false \&\&/
