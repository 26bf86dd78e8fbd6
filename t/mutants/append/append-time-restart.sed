# bk-bookied/store/store_append_only.c
# A restart does not reset the ledger's order.
# test: t/system/bk-gate/append-only.bats
# case: an entry cannot be older than the earlier ones, even after a restart
# expect: expected EBADREQ
/^store_add_in_order(/,/^}/s/o\.seen\.max_ms == 0/false/
