# lib/client/worker/dead_letter.c
# A job is acknowledged only after its dead letter is stored.
# test: t/unit/client/hub/hub_dead_letter.c
# case: a job is not finished if its dead letter is refused
# expect: the response decides
/^bk_dead_letter_published/,/^}/s/if (status != BK_OK)/if (false)/
