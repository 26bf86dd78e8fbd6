# lib/config/opt/opt.c
# A retention limit without a unit is refused.
# test: t/system/conventions/units.bats
# case: every retention limit needs a unit, and a time may not have the unit m
# expect: run -64 $command
s/if ((o->flags & BK_OPT_RETENTION) != 0 &&/if (false \&\&/
