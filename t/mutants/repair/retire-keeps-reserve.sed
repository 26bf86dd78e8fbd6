# bk-ledger/bookies/retire_check.c
# The reserve of a disk does not count as space for a retirement.
# test: t/unit/client/repair/removal_rules.c
# case: a bookie is not retired if the others lack space together
# expect: the reserves stay free
s, - b->usable / RESERVE_DIVISOR,,
