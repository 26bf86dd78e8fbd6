# bk-bookied/bk-gate/rules/evidence.c
# The check of a close needs enough bookies.
# test: t/system/bk-gate/rules.bats
# case: a close waits for enough bookies, but not for all
# expect: expected ENOTENOUGH
/^rules_find_end(/,/^}/s/MIN(m->write_quorum, 2)/m->write_quorum/
