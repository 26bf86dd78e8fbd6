# bk-bookied/store/store_append_only.c
# An entry confirms only earlier entries.
# test: t/system/bk-gate/append-only.bats
# case: entries that do not exist can be neither confirmed nor skipped
# expect: expected EBADREQ
/^check_order(/,/^}/s/e->header\.lac >= e->header\.entry_id/false/
