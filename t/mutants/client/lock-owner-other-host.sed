# lib/client/name/lock/lock_owner.c
# A lock owner on another host or in another boot is not presumed dead.
# test: t/unit/client/log/lock_rules.c
# case: an unused process id proves only a local writer dead
# expect: one on another host may run
/^bk_lock_owner_dead/,$s/strcmp(host, us.host) != 0)/false)/
