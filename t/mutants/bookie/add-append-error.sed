# bk-bookied/store/store_add.c
# An add fails if the journal refuses it.
# test: t/unit/bookie/store/append_errors.c
# case: a change that the journal refuses is not confirmed
# expect: an add fails
/^write_entry(/,/^}/s/if (position == 0)/if (false)/
