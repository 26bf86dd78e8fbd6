# bk-bookied/store/store_add.c
# A peer that may only append adds no batch to a closed ledger.
# test: t/system/bk-gate/append-only.bats
# case: a bookie that missed the entries of a closed ledger accepts none from the machine
# expect: expected EIO
/^add_batch(/,/^}/s/add->rules->is_closed/false/
