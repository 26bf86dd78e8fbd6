# hub-relay/shard/upkeep/cleanup.c
# Ledgers stay until the other regions have confirmed their messages.
# test: t/unit/hub/log/hub_cleanup.c
# case: messages stay for an unreachable region across restarts
# expect: its messages stay
s/s->observer->retention_floor(s->observer_arg).ledger, on_reclaimed/UINT32_MAX, on_reclaimed/
