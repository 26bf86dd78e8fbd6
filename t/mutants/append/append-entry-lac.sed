# bk-bookied/store/store_append_only.c
# A new entry does not lower the LAC.
# test: t/system/bk-gate/append-only.bats
# case: neither a new entry nor an explicit LAC lowers the LAC
# expect: expected EACCESS for 'set
/^preserve_lac(/,/^}/s/new_lac >= lac/new_lac < INT64_MAX || true/
