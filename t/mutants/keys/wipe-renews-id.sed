# hub-relay/admin/wipe.c
# A wipe changes the region's restore id before it deletes any shard.
# test: t/system/hub-sub/jobs/keys.bats
# case: a hub that starts after an interrupted wipe repeats no key
# expect: a job key was repeated
/bk_region_mark_new(region);/d
