# bk-bookied/store/store_change.c
# A ledger is not removed if the journal refuses the removal.
# test: t/unit/bookie/store/append_errors.c
# case: a change that the journal refuses is not confirmed
# expect: a removal fails
/^remove_ledger(/,/^}/s/if (position == 0)/if (false)/
