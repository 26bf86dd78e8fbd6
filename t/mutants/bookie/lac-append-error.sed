# bk-bookied/store/store_change.c
# An explicit LAC fails if the journal refuses it.
# test: t/unit/bookie/store/append_errors.c
# case: a change that the journal refuses is not confirmed
# expect: an explicit LAC fails
/^store_write_lac(/,/^}/s/if (\*position == 0)/if (false)/
