# bk-bookied/store/store_append_only.c
# An entry's time keeps the ledger's order.
# test: t/system/bk-gate/append-only.bats
# case: an entry cannot be older than the earlier ones, even after a restart
# expect: expected EBADREQ
/^check_order(/,/^}/s/floor_ms > 0/false/
