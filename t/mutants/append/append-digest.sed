# bk-bookied/store/store_append_only.c
# The entries of a batch need a valid digest.
# test: t/system/bk-gate/append-only.bats
# case: entries and LACs need a valid digest
# expect: expected EBADREQ
/^check_entries(/,/^}/s/next->digest != (int)digester->type/false/
