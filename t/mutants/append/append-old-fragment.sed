# bk-bookied/bk-gate/rules/ledgers.c
# An earlier fragment is fixed.
# test: t/system/bk-gate/rules.bats
# case: a new fragment cannot take confirmed entries to another bookie
# expect: expected EACCESS for 'set
/^change_unclosed(/,/^}/s/changed + 1 < w->stored\.nfragments/false/
