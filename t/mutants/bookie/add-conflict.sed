# bk-bookied/store/store_add.c
# An add does not replace a stored entry with another payload.
# test: t/unit/bookie/store/store.c
# case: an entry cannot be replaced by a different payload
# expect: another payload under its id is refused
/^check_duplicate(/,/^}/s/refuse_conflict(add, l, in->entry_id)/BK_OK/
