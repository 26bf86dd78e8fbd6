# bk-bookied/cluster/identity/predecessor.c
# A bookie does not start beside one whose release erases the history of the clock.
# test: t/system/bk-bookied/earlier-release.bats
# case: a persistent registration of 0.2.0 counts only while its bookie runs
# expect: `refuses_bookie' failed
s/bk_release_refuse_unsafe(tree, r, true)/BK_OK/
