# lib/client/worker/dead_letter.c
# A job is moved only to a dead-letter topic that is known to keep it.
# test: t/system/hub-sub/sub-safety.bats
# case: a message stays unacknowledged until its dead letter is sure to be retained
# expect: lacks the right 'subscribe'
/^on_retained/,/^}/s/if (status != BK_OK)/if (false)/
