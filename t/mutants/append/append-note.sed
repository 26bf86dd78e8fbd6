# bk-bookied/bk-gate/rules/ledgers.c
# A parking note counts only confirmed entries.
# test: t/system/bk-gate/rules.bats
# case: a ledger is parked only at its confirmed end
# expect: expected EACCESS for 'set
/^take_note(/,/^}/s/end\.possible = end\.confirmed;//
