# bk-bookied/store/store_change.c
# A fence fails if the journal has no space for it.
# test: t/unit/bookie/store/append_errors.c
# case: a change that the journal refuses is not confirmed
# expect: a fence fails
/^set_fence(/,/^}/s/? BK_EIO : status/? BK_OK : status/
