# bk-bookied/store/store_change.c
# Only recovery may set a master key that may have been lost.
# test: t/unit/bookie/store/store_refusals.c
# case: an unchecked ledger is in limbo, and stays so if it is created
# expect: a checked ledger is absent
/^authorize_ledger(/,/^}/s/if (!recovery &&/if (false \&\&/
