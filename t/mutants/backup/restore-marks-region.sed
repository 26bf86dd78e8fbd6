# bk-ledger/backup/restore_region.c
# A restore marks the region, so that clients discard their message ids.
# test: t/system/hub-sub/restore.bats
# case: a consumer with an unfinished job fails after a restore, and acknowledges nothing
# expect: `printed_once print lost 5 new 30
/bk_region_mark_restored(region);/d
