# lib/meta/bookie/release.c
# The persistent registration of a stopped bookie does not prevent the upgrade.
# test: t/system/bk-bookied/earlier-release.bats
# case: a persistent registration of 0.2.0 counts only while its bookie runs
# expect: `start_bookie new' failed
s/(is_old && !b->is_persistent)/is_old/
