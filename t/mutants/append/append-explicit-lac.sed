# bk-bookied/store/store_append_only.c
# An explicit LAC does not lower the LAC.
# test: t/system/bk-gate/append-only.bats
# case: neither a new entry nor an explicit LAC lowers the LAC
# expect: expected EACCESS for 'set
/^store_correct_lac(/,/^}/s/lac < ledgers_lac(s->ledgers, l)/false/
