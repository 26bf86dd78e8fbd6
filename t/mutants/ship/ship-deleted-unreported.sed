# bk-add/bk-ship/source/continuity.c
# Rotated files that were deleted unread are reported.
# test: t/system/bk-add/files/add-follow.bats
# case: lines in deleted files are reported once
# expect: expected exit code 1
s/if (missing > 0 && source_note_loss(s))/if (false)/
