# bk-bookied/store/store_append_only.c
# An entry in a gap keeps the ledger's order.
# test: t/system/bk-gate/append-only.bats
# case: an entry in a gap cannot be older than those before the gap
# expect: expected EBADREQ
/^check_order(/,/^}/s/floor_ms = o->seen\.gap_ms/floor_ms = 0/
