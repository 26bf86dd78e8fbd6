# bk-bookied/store/store_add.c
# A repeated batch does not replace a stored entry's header.
# test: t/system/bk-gate/append-only.bats
# case: a repeated entry does not lower the stored LAC
# expect: expected EACCESS for 'set
/^check_batch(/,/^}/s/in\.is_stored))/false))/
