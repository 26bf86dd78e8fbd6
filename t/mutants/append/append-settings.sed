# bk-bookied/bk-gate/rules/ledgers.c
# The settings of a ledger are fixed.
# test: t/system/bk-gate/rules.bats
# case: the settings of a ledger are fixed
# expect: expected EACCESS for 'set
/^has_same_settings(/,/^}/s/a->ctime_ms == b->ctime_ms/true/
