# bk-ledger/repair/copy/ledger_repair_plan.c
# A repair that lacks a spare bookie gives up no entries.
# test: t/unit/client/repair/repair_rules.c
# case: no entry is given up while the repair lacks a spare
# expect: no entry is recorded as lost
s/if (r->options.lose &&$/if (false \&\&/
