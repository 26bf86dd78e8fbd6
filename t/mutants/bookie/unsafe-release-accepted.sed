# bk-bookied/cluster/identity/predecessor.c
# A bookie does not start beside one whose release erases the history of the clock.
# test: t/system/bk-bookied/earlier-release.bats
# case: a bookie refuses to work beside a bookie of 0.1.0, which announces no version
# expect: `refuses_bookie' failed
s/bk_release_refuse_unsafe(tree, r, true)/BK_OK/
