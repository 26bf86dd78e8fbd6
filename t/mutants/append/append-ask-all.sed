# bk-bookied/bk-gate/rules/evidence.c
# The check of a close uses the explicit LAC of every bookie.
# test: t/system/bk-gate/rules.bats
# case: a close must include an entry that only one bookie knows to be confirmed
# expect: expected EACCESS for 'set
/^ask_all(/,/^}/s/MAX(end->confirmed, found\.lac)/end->confirmed/
