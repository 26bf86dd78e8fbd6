# bk-bookied/bk-gate/rules/rules.c
# The cached names stay while a check relies on them.
# test: t/unit/bookie/gate/gate_overlap.c
# case: the cached names outlast the checks in progress
# expect: they are kept
s/peer->nchecks++ == 0/++peer->nchecks > 0/
