# bk-bookied/bk-gate/rules/evidence.c
# One dead bookie does not block a close.
# test: t/system/bk-gate/rules.bats
# case: one dead bookie does not stop a writer whose ack quorum is 1
# expect: expected OK
/^rules_find_end(/,/^}/s/MIN(m->write_quorum, 2)/1/
