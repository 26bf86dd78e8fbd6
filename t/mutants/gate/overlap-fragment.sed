# bk-bookied/bk-gate/rules/ledgers.c
# The verdict on a new fragment is perishable.
# test: t/unit/bookie/gate/rules_ledgers.c
# case: only a new fragment of an unfenced ledger has a perishable verdict
# expect: perishable' gives
s/is_perishable = !closes/is_perishable = false \&\& !closes/
