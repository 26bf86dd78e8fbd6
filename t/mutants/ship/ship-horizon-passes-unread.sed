# bk-add/ship/source/source.c
# The horizon does not pass an unread generation.
# test: t/unit/add/histories.c
# case: the rules hold in the races that once broke them
# expect: histories races
s/if (!g->started || g->replaced) {/if (false) {/
