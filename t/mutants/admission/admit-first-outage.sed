# lib/daemon/admission/follow.c
# A daemon that has seen no list notices an outage too.
# test: t/system/bk-gate/outages.bats
# case: the first admitted machine may retry at a bookie that has lost its gate
# expect: is_undecided
s/!a->is_unused || a->tree.meta->dir == NULL/!a->is_unused/
