# bk-bookied/store/store_change.c
# An unchecked ledger enters limbo durably when a request creates it.
# test: t/unit/bookie/store/store_refusals.c
# case: an unchecked ledger is in limbo, and stays so if it is created
# expect: the created ledger is still in limbo
/^authorize_ledger(/,/^}/s/if (is_unchecked &&/if (false \&\&/
