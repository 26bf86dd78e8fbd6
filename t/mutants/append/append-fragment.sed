# bk-bookied/bk-gate/rules/ledgers.c
# A new fragment begins after the confirmed entries.
# test: t/system/bk-gate/rules.bats
# case: a new fragment cannot take confirmed entries to another bookie
# expect: expected EVERSION
/^take_fragments(/,/^}/s/MAX(f->first_entry, end->confirmed + 1)/f->first_entry/
