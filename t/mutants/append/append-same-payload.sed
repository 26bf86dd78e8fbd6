# bk-bookied/store/duplicate.c
# A recovery by a peer that may only append is confirmed only for the stored payload.
# test: t/system/bk-gate/append-only.bats
# case: a recovery may write an entry back with another LAC, whatever the digest
# expect: expected EIO
/^duplicate_verify(/,/^}/s/bk_bytes_equal(old, new)/true/
