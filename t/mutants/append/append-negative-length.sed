# bk-bookied/store/store_append_only.c
# A peer that may only append stores no negative length.
# test: t/system/bk-gate/append-only.bats
# case: an entry cannot state a negative length, but may state a smaller one
# expect: expected EBADREQ
s/!has_valid_length(o, e)/!has_valid_length(o, e) \&\& false/
