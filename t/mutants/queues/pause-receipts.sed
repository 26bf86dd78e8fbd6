# lib/api/topics/pause.c
# No receipt acknowledges a message that a pause has given back.
# test: t/system/hub-sub/jobs/pause-buffers.bats
# case: a library pattern goes on with other topics, and acknowledges no paused message
# expect: a paused message is acknowledged
/bk_receipts_forget/d
