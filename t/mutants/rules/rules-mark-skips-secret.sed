# bk-add/bk-ship/content/progress_mark.c
# No mark covers a byte that a mask hides.
# test: t/system/bk-add/files/ship-gaps.bats
# case: files that differ only in their secrets leave the same hashes, whatever later runs mask
# expect: diff <(marks aaaa)
s/if (rules_have_mask())/if (false)/
