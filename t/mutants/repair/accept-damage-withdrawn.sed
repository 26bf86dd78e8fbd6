# lib/meta/bookie/admin_cmd_receive.c
# A running bookie without damage withdraws the acceptance of damage.
# test: t/system/bk-ledger/repair/accept-damage.bats
# case: a running bookie without damage withdraws the acceptance
# expect: the bookie has started on an empty disk
s/!o->events->has_damage(o->arg)/false/
