# lib/connect/runtime.c
# A client does not use a cluster with a bookie whose release erases the history of the clock.
# test: t/system/bk-bookied/earlier-release.bats
# case: a writer refuses to work beside a bookie of 0.2.0
# expect: `is_refused bk-add
s/status = bk_release_refuse_unsafe(/(void)bk_release_refuse_unsafe(/
