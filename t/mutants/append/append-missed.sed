# bk-bookied/store/store_add.c
# A peer that may only append adds nothing to a closed ledger.
# test: t/system/bk-gate/append-only.bats
# case: a bookie that missed the entries of a closed ledger accepts none from the machine
# expect: expected EIO
/^check_absence(/,/^}/s/add->recovery ? BK_EIO : BK_EFENCED/add->recovery ? BK_OK : BK_EFENCED/
