# bk-add/bk-ship/source/source_position.c
# The horizon does not pass an unread generation.
# test: t/unit/add/histories.c
# case: the rules hold in the races that once broke them
# expect: histories races
s/if (holds_horizon_back) {/if (false) {/
