# bk-bookied/store/store_append_only.c
# A bookie that gets every entry accepts no gap.
# test: t/system/bk-gate/append-only.bats
# case: entries that do not exist can be neither confirmed nor skipped
# expect: expected ETOOMANY
/^check_order(/,/^}/s/o->rules->gets_every_entry/false/
