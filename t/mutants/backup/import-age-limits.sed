# bk-ledger/transfer/import.c
# An import does not let entries expire unless the user says so.
# test: t/system/bk-ledger/export.bats
# case: import refuses entries that would expire at once, unless --age-limits decides
# expect: run -64 bk-ledger import --keep-time 1ms copy
s/if (opt.age_limits == NULL)/if (false)/
