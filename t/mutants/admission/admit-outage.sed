# lib/daemon/admission/follow.c
# Without a current list, an unknown key is not refused for good.
# test: t/system/bk-add/admitted.bats
# case: a bookie without its gate keeps the list, and lets an unknown key retry
# expect: is_undecided
s/if (!is_current || a->has_changed)/if (!is_current \&\& false)/
